/**
 * The explorer, used in a real Chromium as a person uses it.
 *
 * @module
 */
import { gzipSync } from "node:zlib";
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import axe from "axe-core";
import type { Page } from "playwright-core";
import { printJson, readTrace } from "../../../traces/mod.ts";
import { addressOf, storyPlace } from "../address.ts";
import { stories, storyPath } from "../stories.ts";
import {
  addressIn,
  button,
  click,
  drop,
  launchExplorer,
  LIT,
  pathOf,
  POSTGRESQL,
  POSTGRESQL_LINES,
  press,
  PROMOTION,
  sees,
  settled,
  SIZES,
  type Tests,
  textOf,
  visit,
} from "./chromium.ts";
import { COMMANDS, LOOKS } from "./accessibility.ts";
import { IMPATIENT } from "./impatience.ts";
import { LEGIBLE } from "./legibility.ts";
import { find, SEARCHES } from "./searches.ts";
import { STEADY } from "./steadiness.ts";
import { TRIAL } from "./trial.ts";
import { OWN_VIEWS, weaken } from "./views.ts";

const HEADER = `trace version=2 clock=order
declares kinds=write,store,commit-acked
group pg=p0 members=a1,b1,c1 write=2/all read=2/all
`;
/** Line 7, the sixth event, acknowledges what one copy has. */
const EARLY = `${HEADER}# One commit.
write lsn=1 pg=p0 prev=0 txn=t1 cpl commit
store seg=a1 lsn=1
commit-acked txn=t1 scn=1
store seg=b1 lsn=1
`;
const SOUND = EARLY.replace("\ncommit-acked", "\nstore seg=c1 lsn=1$&");
/** The second `store` is within the clock error of the acknowledgement. */
const CONCURRENT = EARLY.replace("clock=order", "clock=wall error=10")
  .replace(/^(write|store|commit-acked) .*/gm, "$& t=1");
const LOG_HEADER = HEADER.replace("clock=order", "clock=logical");
const LOGS = {
  "primary.trace": `${LOG_HEADER}write lsn=1 pg=p0 prev=0 cpl t=1
write lsn=2 pg=p0 prev=1 txn=t1 cpl commit t=2
commit-acked txn=t1 t=4
end
`,
  "a1.trace": `${LOG_HEADER}store seg=a1 lsn=1 t=3\nend\n`,
  "b1.trace": `${LOG_HEADER}end\n`,
  "notes.txt": "No trace.",
};
const MARKUP = "<u id=marked>&amp;";
const MARKED = EARLY.replace("clock=order", `$& system="</script><!--${MARKUP}"`).replace(
  "scn=1",
  `$& # ${MARKUP}`,
);

/** The last line of the PostgreSQL trace. */
const LAST = POSTGRESQL_LINES.length;

const pixelsOf = (page: Page) =>
  page.locator("canvas").evaluate((canvas: HTMLCanvasElement) => canvas.toDataURL());

async function tabTo(page: Page, selector: string): Promise<void> {
  for (let presses = 0; await page.locator(`${selector}:focus`).count() === 0; presses++) {
    assert(presses < 100, `Tab does not reach ${selector}`);
    await page.keyboard.press("Tab");
  }
}

/** What the picture must have at the end of a story. */
const DRAWN: Readonly<Record<string, readonly [selector: string, text: string | RegExp]>> = {
  quorum: [".points", "PGCL VCL VDL"],
  gossip: [".scl", "complete"],
  az: [".sheet > :not(.away)", /^(?!.*hydrate).*store/s],
  failover: [".instances", /w1\s+reader/],
  backtrack: [".branches .undone", "2"],
  clone: [".pages", /p2.*record 3/],
};

const STORIES: Tests = Object.fromEntries(stories.map((story) => [
  `the story "${story.title}" is clicked to its end, and weakened`,
  async (page: Page) => {
    await visit(page, `story=${story.id}`);
    for (const [step, [, sentence]] of story.steps.entries()) {
      if (step > 0) await page.locator(".controls .primary").click({ force: true });
      await sees(page, "[role=status]", sentence);
      await settled(page);
      assertEquals(await page.locator(".steps li").count(), storyPath(story, step + 1).length);
      await sees(page, ".sheet > :not(.away) .active", /./);
    }
    await settled(page);
    assertEquals(await page.locator(".lamp.violated, .problem").count(), 0);
    if (DRAWN[story.id]) await sees(page, ...DRAWN[story.id]!);
    await weaken(page, story);
    await sees(page, ".lamp.violated", story.weakening.violates);
    await sees(page, ".narration", story.weakening.lesson);
  },
]));

const WALKS: Tests = {
  async "a step is undone and redone, and its address shows the same in another window"(
    page,
    { open },
  ) {
    await visit(page, "tiny/volume.creates,writer.allocates");
    const before = await textOf(page, ".cluster");
    await click(page, "a1 stores LSN 1");
    const after = await textOf(page, ".cluster");
    assertNotEquals(after, before);
    await click(page, "Back");
    assertEquals(await textOf(page, ".cluster"), before);
    await click(page, "Forward");
    assertEquals(await textOf(page, ".cluster"), after);
    await using other = await open(await addressIn(page));
    assertEquals(await textOf(other, ".cluster"), after);
  },
  async "the keyboard alone takes steps, changes the trace and moves in it"(page) {
    await visit(page, "tiny/volume.creates");
    await tabTo(page, ".choices button");
    await press(page, "Enter", "Enter", "Enter", "k", "ArrowLeft", "j");
    assertEquals((await addressIn(page)).split(",").length, 3);
    await tabTo(page, "nav a:nth-child(3)");
    await press(page, "Enter");
    await sees(page, LIT, `${PROMOTION}`);
    await tabTo(page, ".sources select");
    await press(page, "ArrowDown");
    await sees(page, ".events h2", "etcd");
    await press(page, "ArrowUp");
    await tabTo(page, "[type=range]");
    await press(page, "j", "ArrowRight");
    await sees(page, LIT, RegExp(`^${PROMOTION + 2} `));
  },
  async "the focus stays near a button that goes with its step"(page) {
    const presses = [
      ["small/volume.creates,writer.allocates", "b1 stores LSN 1", "b1 acknowledges LSN 1"],
      ["small/volume.creates,writer.allocates", "1: b1 stores LSN 1", "1: b1 acknowledges LSN 1"],
      ["story=quorum&10", stories[0]!.weakening.label, "Next"],
    ] as const;
    for (const [address, pressed, focused] of presses) {
      await visit(page, address);
      await button(page, pressed).focus();
      await press(page, "Enter");
      assertEquals(await button(page, focused).and(page.locator(":focus")).count(), 1, pressed);
    }
  },
  async "a rule that is restored keeps the steps that are still possible"(page) {
    await visit(page, addressOf(storyPlace(stories[0]!, Infinity, true)));
    const trail = (await textOf(page, ".steps code")).split(" ").at(-1)!;
    await visit(page, trail);
    await page.getByLabel("Weaken a rule").selectOption("");
    await sees(page, ".cluster", "T1 waits");
    assertEquals(await addressIn(page), trail.replace(`${stories[0]!.weakening.mutant}/`, ""));
  },
  async "a rule that is still being weakened does not call the reader back"(page) {
    await visit(page, "small/");
    const rules = page.getByLabel("Weaken a rule");
    await rules.evaluate((select: HTMLSelectElement) => {
      select.value = "ack-at-three";
      select.dispatchEvent(new Event("change"));
      location.hash = "tiny/";
    });
    await sees(page, "option:checked", "tiny");
    await rules.selectOption({ index: 1 });
    await page.waitForURL(/#tiny\/.+/);
    await page.goBack();
    assertEquals(await addressIn(page), "tiny/");
  },
  async "a message is delivered by a click, and the chart shows who took it"(page) {
    await visit(page, "small/volume.creates,writer.allocates");
    await page.locator(".dot").last().click();
    await sees(page, ".changes", "c2 has record 1 on disk");
    await settled(page);
    await sees(page, ".charts h2", "c2");
    assertEquals(await page.locator(".sheet > :not(.away) tspan.taken").allTextContents(), [
      "store",
    ]);
    await sees(page, ".sheet .refuses", "isNew");
    await sees(page, ".sheet .guard", "isCurrent and isOfThisMembership");
    await sees(page, ".refusing", /isNew.*taken once/);
    await sees(page, ".copy:has(.scl)", "c2");
    assertEquals(
      await page.locator(".pips i").evaluateAll((all) => all.map((one) => one.className)),
      ["held", "needed", "needed", "needed", "spare", "spare"],
    );
  },
  async "a user's machine is searched as its page suggests, and plays a dropped log"(
    _,
    { open, ownFile },
  ) {
    await using page = await open("", {}, ownFile);
    const active = () => page.locator(".sheet .active").last().getAttribute("data-state");
    await find(page, (await page.getByLabel("The shortest way to").getAttribute("placeholder"))!);
    await sees(page, ".steps li", "ship");
    assertEquals(await active(), "checkout.shipped");
    await OWN_VIEWS.machine_log!(page);
    await sees(page, LIT, /^✕ 3 .*ship/);
    await sees(page, ".argument", "allowed after pay, charge.done");
    assertEquals(await active(), "checkout.cart");
    await press(page, "k", "k");
    assertEquals(await active(), "checkout.paying");
  },
  async "of the events on one arrow, only the one that was taken is lit"(_, { open, ownFile }) {
    await using page = await open("checkout/pay,charge.error", {}, ownFile);
    assertEquals(await page.locator("tspan.taken").allTextContents(), ["charge.error"]);
    assertEquals(await page.locator(".underlay").count(), 1);
  },
  async "an arrow key takes a step while the chooser of stories has the focus"(page) {
    await visit(page, "story=quorum&9");
    await page.getByLabel("Story", { exact: true }).focus();
    await press(page, "ArrowRight", "ArrowRight");
    assertEquals(await addressIn(page), "story=quorum&10");
  },
  async "a story explains its invariant, and strikes only guards of the protocol"(page) {
    await visit(page, "story=quorum&3");
    await sees(page, ".argument", "Q1 Every read quorum");
    assertEquals(await page.locator(".refusing li, .sheet > :not(.away) .refuses").count(), 0);
    await visit(page, "story=crash&10");
    await sees(page, ".refusing", "isCurrent");
  },
  async "gossip is a dot where its record is missing, unless a story is told"(page) {
    await visit(page, "story=quorum&3");
    assertEquals(await page.locator(".gossip").count(), 0);
    await visit(page, "tiny/volume.creates,writer.allocates,a1.stores.1");
    assertEquals(await page.locator(".gossip").allTextContents(), ["a1▸", "a1▸"]);
    await page.locator(".gossip").last().click();
    await sees(page, ".copy:has(.fetched)", "c1");
  },
  async "a click fills a hole"(page) {
    await visit(
      page,
      "small/volume.creates,writer.allocates,writer.allocates,a1.stores.1,c2.stores.2",
    );
    await click(page, /^hole a1/);
    await sees(page, ".copy:has(.fetched)", "c2");
  },
  async "a step of the path leads back to it, where its arrow is lit, and any chart can be chosen"(
    page,
  ) {
    await visit(page, "small/volume.creates,a1.crashes,writer.allocates");
    await click(page, "a1 crashes");
    await sees(page, ".sheet > :not(.away) .taken[data-to$=crashed]", /^/);
    await page.getByLabel("Whose chart").selectOption("writer");
    await sees(page, ".sheet > :not(.away)", "deposed");
  },
  async "every machine has its chart at once, and each is lit"(page) {
    await visit(page, "small/volume.creates");
    await page.getByLabel("Whose chart").selectOption("Every machine");
    await click(page, "b1 crashes");
    await sees(page, ".charts figure:has(.active[data-state$=crashed]) b", "b1");
    await sees(page, ".charts figure:has([data-state=writer].active) b", "writer");
  },
  async "the command of a path is copied"(page) {
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await visit(page, "tiny/volume.creates");
    await click(page, "Copy the command");
    await button(page, "Copied").waitFor();
    assertEquals(
      await page.evaluate(() => navigator.clipboard.readText()),
      "deno task verify --replay tiny/volume.creates",
    );
  },
  async "the policy of the page refuses a request"(page, { file }) {
    await using other = await page.context().browser()!.newPage();
    await other.setContent(Deno.readTextFileSync(file));
    assertEquals(
      await other.evaluate(() => fetch("data:,").then(() => "loaded", () => "refused")),
      "refused",
    );
  },
  async "a wrong address is explained"(page) {
    for (
      const address of [
        "nowhere/",
        "tiny/nowhere",
        "tiny/nowhere/",
        "story=nowhere",
        "trace=nowhere",
      ]
    ) {
      await visit(page, address);
      await sees(page, ".problem", "nowhere");
    }
    await visit(page, "small/clone-writes-in-place/");
    await sees(page, ".problem", "a mutant of scopes such as clone");
    await visit(page, "%");
    await sees(page, ".problem a", "Start again");
  },
  async "a stale address of a story still shows its path"(page) {
    await visit(page, "story=quorum&tiny/volume.creates");
    await sees(page, ".position", "After 1 step");
  },
  async "a stale address does not keep a user's machine from playing logs"(_, { open, ownFile }) {
    await using page = await open("", {}, ownFile);
    for (const address of ["checkout/ack-at-three/", "constructor/", "story="]) {
      await visit(page, address);
      await sees(page, ".problem", "There is no m");
    }
    await OWN_VIEWS.machine_log!(page);
  },
  async "a user's file that throws in a browser is told in every view"(
    _,
    { open, ownFile, folderOf },
  ) {
    const html = Deno.readTextFileSync(ownFile).replace('id="engine">"', "$&Deno.cwd();");
    await using page = await open("", {}, `${folderOf({ "x.html": html })}/x.html`);
    await sees(page, ".problem", "Deno is not defined");
    await drop(page, [pathOf("docs/examples/machines/unpaid.jsonl")], "unpaid.jsonl");
    await sees(page, ".problem", "Deno is not defined");
  },
  async "a story has its charts ahead, and follows the step if it lacks the chosen actor"(page) {
    await visit(page, "story=crash");
    await sees(page, ".sheet > .away [data-state=recovery]", /^/);
    await page.getByLabel("Whose chart").selectOption("recovery");
    await visit(page, "story=quorum");
    await sees(page, ".charts option:checked", "Follow the step");
  },
};

const TRACES: Tests = {
  async "a dropped trace opens at its violation, in each encoding"(page, { folderOf }) {
    const lines = (await Array.fromAsync(readTrace(new Blob([EARLY]).stream(), { file: "" })))
      .flat();
    const json = lines.map(({ event }) => `${printJson(event)}\n`).join("");
    const folder = folderOf({ "x.trace": EARLY, "y.jsonl": json, "z.trace.gz": gzipSync(EARLY) });
    for (const [name, line] of Object.entries({ "x.trace": 7, "y.jsonl": 6, "z.trace.gz": 7 })) {
      await drop(page, [`${folder}/${name}`], name);
      await sees(page, LIT, RegExp(`^✕ ${line} .*commit-acked`));
      await sees(page, ".argument .why", "t1");
      await sees(page, ".cluster", /t1 committed.*1 copy/);
    }
  },
  async "a name neither tells gzip nor hides another file of that name"(page, { folderOf }) {
    for (const [name, data] of Object.entries({ packed: gzipSync(EARLY), "plain.gz": EARLY })) {
      await drop(page, [`${folderOf({ [name]: data })}/${name}`], name);
      await sees(page, "option:checked", name);
      await sees(page, LIT, "✕ 7");
    }
    await drop(page, [EARLY, SOUND].map((twin) => `${folderOf({ twin })}/twin`), "twin");
    await page.getByLabel("Trace", { exact: true }).selectOption({ index: 1 });
    await sees(page, LIT, /^8 commit-acked/);
  },
  async "a file that was fixed is checked again, and opens at its first commit"(
    page,
    { folderOf },
  ) {
    await visit(page, "trace=");
    for (const [text, lit] of [[EARLY, /^✕ 7 /], [SOUND, /^8 commit-acked/]] as const) {
      await page.getByLabel("Open files").setInputFiles(
        `${folderOf({ "own.trace": text })}/own.trace`,
      );
      await sees(page, LIT, lit);
    }
  },
  async "the verdict is that of the command line, and only `holds` is called so"(
    page,
    { folderOf },
  ) {
    const texts = {
      sound: [SOUND, "Holds"],
      concurrent: [CONCURRENT, /Unknown: C2 .* at line 7: .*record/],
      idle: [HEADER, "Unknown: no event triggered"],
    } as const;
    for (const [name, [text, sentence]] of Object.entries(texts)) {
      await drop(page, [`${folderOf({ [name]: text })}/${name}`], name);
      await sees(page, ".sentence", sentence);
    }
  },
  async "a folder of node logs is one run, told by file and line"(page, { folderOf }) {
    await drop(page, [folderOf(LOGS)], "and 2 more");
    await sees(page, LIT, "✕ primary.trace:6 commit-acked");
    await sees(page, ".narration", /at primary.trace:6.*no log of c1 declares store/);
    assertEquals(await page.locator(".diagram li").allTextContents(), [
      "clients",
      "primary",
      "a1",
      "b1",
      "c1",
    ]);
  },
  async "a folder of unrelated traces is a run each, the violated first"(page, { folderOf }) {
    await drop(
      page,
      [folderOf({ "a/run.trace": SOUND, "b/run.trace": EARLY })],
      "logs/a/run.trace (holds)",
    );
    await sees(page, "option:checked", "logs/b/run.trace (violated)");
  },
  async "a folder is read on a web server too, by a browser without file handles"(
    page,
    { file, folderOf },
  ) {
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response(Deno.readFileSync(file), { headers: { "content-type": "text/html" } }),
    );
    await using served = await page.context().browser()!.newPage();
    await served.goto(`http://127.0.0.1:${server.addr.port}/#trace=none`);
    await served.evaluate("delete DataTransferItem.prototype.getAsFileSystemHandle");
    await drop(served, [folderOf(LOGS)], "logs/a1.trace and 2 more");
    await sees(served, LIT, "primary.trace:6");
  },
  async "the reader decides about a folder that is neither"(page, { folderOf }) {
    await drop(
      page,
      [folderOf({ ...LOGS, "other/run.trace": SOUND })],
      "not all like those of one run",
    );
    await click(page, "Check each on its own");
    await sees(page, "option", "other/run.trace (holds)");
  },
  async "what cannot be read is explained with its place"(page, { folderOf }) {
    const folder = folderOf({
      "bad.trace": `${HEADER}store lsn=x\n`,
      "empty.trace": "",
      "reused.trace": EARLY.replace("kinds=", "$&recovery,") +
        "recovery vepoch=2 from=0\nwrite lsn=1 pg=p0 prev=0\n",
      "cut.gz": gzipSync(EARLY).slice(0, 40),
      "none/x.txt": "",
    });
    const problems = {
      "bad.trace": "bad.trace:4:11",
      "empty.trace": "empty.trace:",
      "reused.trace": "terms",
      "cut.gz": "gzip",
      none: "no .trace",
    };
    for (const [name, problem] of Object.entries(problems)) {
      await drop(page, [`${folder}/${name}`], problem);
      await sees(page, ".problem", problem);
    }
    await click(page, "Dismiss");
  },
  async "markup in a trace and in its name stays text, dropped or inside the page"(
    page,
    { folderOf },
  ) {
    const name = `${MARKUP}  100%.trace`;
    for (
      const show of [
        () => visit(page, addressOf({ trace: MARKUP })),
        () => drop(page, [`${folderOf({ [name]: MARKED })}/${name}`], name),
      ]
    ) {
      await show();
      await page.locator(LIT).hover();
      for (const place of [LIT, ".tip", "h2", "option:checked"]) await sees(page, place, MARKUP);
      assertEquals(await page.locator("#marked").count(), 0);
    }
  },
  async "the address follows the event, and the event the address"(page) {
    const address = addressOf({ trace: POSTGRESQL, at: 100 });
    await visit(page, address);
    await click(page, "Next event");
    await page.waitForURL(/&101$/);
    await visit(page, address);
    await sees(page, LIT, /^100 /);
    await visit(page, `${address}000`);
    await sees(page, LIT, RegExp(`^${LAST} `));
  },
  async "each finding leads to its own argument, and inapplicable invariants are folded"(page) {
    await visit(page, addressOf({ trace: POSTGRESQL, at: 1 }));
    for (const code of ["D1c", "D1a"]) {
      await click(page, RegExp(`^${code} at line`));
      await sees(page, ".argument b", code);
      await sees(page, LIT, "✕");
    }
    await sees(page, LIT, `✕ ${PROMOTION}`);
    assertEquals(await page.locator(".lamp.not-applicable").count(), 0);
    await click(page, /not applicable/);
    await sees(page, ".lamp.not-applicable", "B1");
  },
  async "a trace is played, zoomed, redrawn in the dark, and filtered"(page) {
    await visit(page, addressOf({ trace: POSTGRESQL, at: LAST - 2 }));
    await click(page, "Play");
    await page.waitForURL(RegExp(`&${LAST}$`));
    await click(page, "Whole run");
    await page.locator("canvas").click();
    assert(Math.abs(parseInt(await textOf(page, LIT)) - LAST / 2) <= 2);
    await page.keyboard.down("Control");
    const whole = await pixelsOf(page);
    await page.mouse.wheel(0, -100);
    await page.keyboard.up("Control");
    await page.waitForFunction(
      (whole) => document.querySelector("canvas")!.toDataURL() !== whole,
      whole,
    );
    const light = await pixelsOf(page);
    await page.emulateMedia({ colorScheme: "dark" });
    await page.evaluate(() => new Promise(requestAnimationFrame));
    assert(await pixelsOf(page) !== light);
    for (const [name, field] of [["b2", /=b2/], ["768", /txn=768|0\/F0B/]] as const) {
      await page.getByLabel("Only this node").fill(name);
      const rows = await page.locator(".lines button").allTextContents();
      assert(rows.length > 0 && rows.every((row) => field.test(row)), rows.join("\n"));
    }
  },
};

Deno.test("the explorer, which throws nothing and requests nothing", async (test) => {
  await using explorer = await launchExplorer([{
    name: MARKUP,
    files: [{ name: MARKUP, text: MARKED }],
  }]);

  // One window for all: laying out the charts again would take most of the time.
  const page = await explorer.open();
  await page.evaluate(axe.source);
  for (
    const [name, run] of Object.entries({
      ...WALKS,
      ...STORIES,
      ...STEADY,
      ...IMPATIENT,
      ...LEGIBLE,
      ...TRACES,
      ...SEARCHES,
      ...TRIAL,
      ...LOOKS,
      ...COMMANDS,
    })
  ) {
    if (!RegExp(Deno.args[0] ?? "").test(name)) continue;
    await test.step(name, async () => {
      await visit(page, "trace=none");
      await page.evaluate(() => document.body.style.fontFamily = "");
      await page.setViewportSize(SIZES.laptop);
      await page.emulateMedia({ colorScheme: "light" });
      await run(page, explorer);
      assertEquals(explorer.mishaps.splice(0), []);
    });
  }
});
