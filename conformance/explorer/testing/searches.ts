/**
 * The tests of the search inside the page, which `browser.ts` runs.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Page } from "playwright-core";
import { verify } from "../../../spec/verification.ts";
import { runCli } from "../../cli/testing/commands.ts";
import { addressIn, button, click, sees, type Tests, textIn, visit } from "./chromium.ts";
import { VIEWS } from "./views.ts";

const ENDLESS = "recovery-of-five-twice/";

async function searchIn(page: Page, address: string): Promise<void> {
  await visit(page, address);
  await click(page, "Search");
}

async function find(page: Page, condition: string): Promise<void> {
  await page.getByLabel("The shortest way to").fill(condition);
  await click(page, "Find");
}

export const SEARCHES: Tests = {
  async "the explorer steps through the counterexample of a user's design"(_, { folderOf, open }) {
    const folder = folderOf({ "page.html": "" });
    for (const name of ["three_of_six", "early_ack"]) {
      const design = `docs/examples/${name}.ts`;
      const files = ["--html", `${folder}/page.html`, "--out", `${folder}/path.trace`];
      await runCli("verify", design, "quorum-write", "ordered-commit", ...files);
      await using page = await open("", {}, `${folder}/page.html`);
      const lost = page.locator(".lamp.violated summary", { hasText: "survives-az-plus-one" });
      await lost.waitFor();
      await click(page, "Back");
      await lost.waitFor({ state: "detached" });
      await click(page, "Next");
      await lost.waitFor();
    }
  },
  async "the explorer's state search pauses, resumes, and counts the same states as `verify`"(
    page,
  ) {
    await searchIn(page, ENDLESS);
    let states = 0;
    for (const start of ["Search every state", "Go on"]) {
      await click(page, start);
      await click(page, "Stop");
      await sees(page, ".counts", "Stopped");
      const now = Number((await textIn(page, ".counts b")).replace(/\D/g, ""));
      assert(now > states);
      states = now;
    }
    await click(page, "Go on");
    await find(page, "writer.vdl > 99");
    await page.getByLabel("System").selectOption("tiny");
    await click(page, "Search");
    await click(page, "Search every state");
    await sees(
      page,
      ".counts",
      RegExp(`^${verify("tiny").exploration.states} states.*all of them`),
    );
  },
  async "the explorer shows any state that its search found, with its parent and successors"(
    page,
  ) {
    await VIEWS.search!(page);
    const steps = (await addressIn(page)).split(",").length;
    const parent = await textIn(page, ".neighbours > button");
    await click(page, parent);
    await sees(page, ".neighbours b", RegExp(`${parent}$`));
    assertEquals((await addressIn(page)).split(",").length, steps - 1);
    await click(page, "State 12");
    await sees(page, ".neighbours b", "State 12");
  },
  async "the explorer's state search finds the violation caused by a mutant"(page) {
    await searchIn(page, "small/ack-at-three/");
    await click(page, "Search every state");
    await page.locator(".findings .why button").first().click();
    await sees(page, ".question", "Violated");
  },
  async "the explorer offers a search result as a link if the user has navigated meanwhile"(
    page,
  ) {
    await searchIn(page, "tiny/volume.creates");
    await page.getByLabel("The shortest way to").fill("writer.vdl >= 1");
    await page.evaluate(() => {
      document.forms[0]!.requestSubmit();
      document.querySelector<HTMLElement>(".controls button")!.click();
    });
    await sees(page, ".search", "has 6 steps");
    assertEquals(await addressIn(page), "tiny/");
    await click(page, "Show");
    await sees(page, ".stage", "T1 committed");
  },
  async "the explorer's search handles reachable, unreachable, invalid and cancelled queries"(
    page,
  ) {
    await searchIn(page, "tiny/");
    const answers = {
      "writer.vdl >= 1": "has 6 steps",
      "writer.vdl > 9": "No such state",
      "a1.asleep": "has no state asleep",
      "z9.crashed": "z9",
      "what": "Expected",
    };
    for (const [condition, answer] of Object.entries(answers)) {
      await find(page, condition);
      await sees(page, ".search form [role=status]", answer);
    }
    await sees(page, ".stage", "T1 committed");
    await searchIn(page, ENDLESS);
    await find(page, "writer.vdl > 99");
    await page.getByLabel("The shortest way to").clear();
    await click(page, "Give up");
    await button(page, "Find").waitFor();
  },
};
