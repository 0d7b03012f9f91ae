/**
 * End-to-end tests of the npm package, installed in a fresh project outside the repository.
 *
 * @module
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { dirname, join } from "node:path";
import { codeBlocks, sectionOf } from "../../../.ci/console_blocks.ts";
import { temporaryFolder } from "../../cli/file_system.ts";
import manifest from "../../../deno.json" with { type: "json" };

/** The test project's dependencies. Its XState is deliberately older than the package's. */
const TOOLS = "xstate@5.19.4 typescript@7.1.2 vitest@5.1.2";
const INSTALLED = `node_modules/${manifest.name}`;
const NPX = "npx redoubt";
const DENO_RUN = `deno run -A npm:${manifest.name}`;

const LIBRARY_PAGE = Deno.readTextFileSync("docs/library.md");

/** The sections of that page whose example needs no permission but to read. */
const SECTIONS = {
  monitor: "The monitor",
  checker: "The model checker",
  model: "The model",
  traces: "Traces",
  charts: "Charts",
};

const examples = Object.entries(SECTIONS).flatMap(([page, heading]) => {
  const example = codeBlocks(sectionOf(LIBRARY_PAGE, heading))[0]!.lines.join("\n");
  return [
    [`test/${page}.test.mts`, example],
    [`vitest/${page}.test.mts`, example.replace("node:test", "vitest")],
  ];
});

const FILES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(examples),
  "package.json": '{ "private": true, "type": "commonjs" }',
  "tsconfig.json": JSON.stringify({
    compilerOptions: {
      strict: true,
      noEmit: true,
      module: "nodenext",
      types: ["node"],
    },
    include: ["test"],
  }),
  "run.trace": Deno.readTextFileSync("docs/examples/first_broken.trace"),
  "src/store.mts": Deno.readTextFileSync("docs/examples/log_file_store.ts"),
  "commonjs/package.json": '{ "type": "commonjs" }',
  "commonjs/store.ts": Deno.readTextFileSync("docs/examples/log_file_store.ts"),
  "src/own.ts": Deno.readTextFileSync("docs/examples/own_invariants.ts"),
  "src/design.ts": Deno.readTextFileSync("docs/examples/early_ack.ts"),
  "test/own.mts": Deno.readTextFileSync("docs/examples/own_invariants.ts"),
  "test/types.mts": `
    import { print } from "@redoubt/redoubt/traces";
    // @ts-expect-error an LSN is a bigint
    print({ kind: "store", seg: "a1", lsn: "7" });`,
  "plain.js": `require("@redoubt/redoubt").conforms("run.trace");`,
  "plain.mjs": `import { conforms } from "@redoubt/redoubt"; await conforms("run.trace");`,
  "loads.mjs": `
    import { registerHooks } from "node:module";
    registerHooks({ resolve(name, context, next) {
      if (/^(xstate|pg|elkjs|jiti|@duckdb|z3)/.test(name)) console.log(name);
      return next(name, context);
    } });
    for (const entry of process.argv.slice(2)) await import("@redoubt/redoubt" + entry);`,
};

/** Runs a line of bash in the project, asserts its exit code, and returns its output. */
type Shell = (line: string, code?: number) => Promise<string>;

function shellIn(cwd: string): Shell {
  // Drop the variables that an outer `npx deno` sets, which would affect the project's npx.
  const inherited = Object.entries(Deno.env.toObject())
    .filter(([name]) => !/^(INIT_CWD|npm_config_(yes|local_prefix))$/.test(name));
  const env = {
    ...Object.fromEntries(inherited),
    NO_COLOR: "1",
    PATH: `${Deno.env.get("PATH")}:${dirname(Deno.execPath())}`,
  };
  return async (line, code = 0) => {
    const args = ["-o", "pipefail", "-c", `exec 2>&1; ${line}`];
    const ended = await new Deno.Command("bash", { args, cwd, env, clearEnv: true }).output();
    const printed = new TextDecoder().decode(ended.stdout);
    assertEquals(ended.code, code, `${line}\n${printed}`);
    return printed;
  };
}

Deno.test("the npm package works when it is installed in a fresh project", async (t) => {
  await using project = await temporaryFolder();
  const sh = shellIn(project.path);
  assert(parseInt(await sh("node -p process.versions.node")) >= 26, "needs Node.js 26 or newer");
  await writeFiles(project.path, FILES);
  await shellIn(".")(`deno task pack ${project.path}`);
  await sh("npm install --save-dev --no-audit ./*.tgz");
  await t.step(
    "the documentation's library examples pass `deno test` with only the package installed",
    async () => assertMatch(await sh("deno test test"), /ok \| \d\d passed/),
  );
  await sh(`npm install --save-dev --no-audit ${TOOLS}`);

  await t.step("the npm package is under 2.1 MB, without tests or bundled sources", async () => {
    const bytes = Number(await sh("wc -c < *.tgz"));
    assert(bytes < 2_100_000, `the package has ${bytes} bytes`);
    assertEquals(
      (await sh("tar -tzf *.tgz")).match(
        /.*(_test\.|\/(testing|testdata|exhaustive)\/|\.tsx|\/conformance\/.*(?<!\.d)\.ts$).*/gm,
      ),
      null,
    );
  });
  await testLibraries(t, sh);
  for (const redoubt of [NPX, DENO_RUN]) await testCommand(t, sh, redoubt);
  await testHeavyCommands(t, sh);
  await t.step(
    "on an older Node.js, the installed command exits and says that it needs Node.js 26",
    async () => {
      const older =
        `data:text/javascript,Object.defineProperty(process.versions,"node",{value:"20.1"});` +
        "delete Object.groupBy;delete Map.groupBy;delete globalThis.Iterator";
      const said = await sh(`node --import '${older}' node_modules/.bin/redoubt --version`, 3);
      assertStringIncludes(said, "needs Node.js 26 or later; this is 20.1");
    },
  );
});

async function writeFiles(folder: string, files: typeof FILES): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(join(folder, name)), { recursive: true });
    await Deno.writeTextFile(join(folder, name), text);
  }
}

async function testLibraries(t: Deno.TestContext, sh: Shell): Promise<void> {
  for (
    const [line, passed] of [
      ["node --test --test-reporter=tap test/*.test.mts", /# pass \d\d/],
      ["npx vitest run --dir vitest --testTimeout 0", /Tests +\d\d passed/],
      ["npx tsc", /^$/],
    ] as const
  ) {
    await t.step(
      `the documentation's library examples pass \`${line}\``,
      async () => assertMatch(await sh(line), passed),
    );
  }
  await t.step(
    "`conforms`, called from plain JavaScript on a bad trace, prints the violation",
    async () => {
      for (const line of ["node plain.js", "node plain.mjs", "deno run --allow-read plain.mjs"]) {
        assertStringIncludes(await sh(line, 1), "VIOLATED  acked-commit-survives");
      }
    },
  );
  await t.step(
    "importing the package loads no heavy dependency, and XState only where needed",
    async () => {
      assertEquals(await sh("node loads.mjs '' /traces /charts"), "");
      assertEquals(await sh("node loads.mjs /checker /model | sort -u"), "xstate\n");
    },
  );
}

async function testCommand(t: Deno.TestContext, sh: Shell, redoubt: string): Promise<void> {
  await t.step(`\`${redoubt} --version\` prints the package version`, async () => {
    assertEquals(await sh(`${redoubt} --version`), `${manifest.version}\n`);
  });
  await t.step(
    `\`${redoubt}\` suggests only commands and documents that are installed`,
    async () => {
      await sh(/^Example +(.*)/m.exec(await sh(`${redoubt} --help`))![1]!);
      const found = await sh(`${redoubt} verify --mutant ack-at-three --only D1`, 1);
      assertStringIncludes(found, `${redoubt} verify --replay`);
      const [page] = /\S+\.md/.exec(await sh(`echo nonsense | ${redoubt} check -`, 3))!;
      assertEquals(`${found}${await sh(`cat ${page}`)}`.match(/deno task (check|verify).*/g), null);
      assertStringIncludes(
        await sh(`${redoubt} import --columns run.trace`, 3),
        "import needs DuckDB",
      );
    },
  );
  await t.step(`\`${redoubt} merge\` reports a violation from a partial run`, async () => {
    await sh(`${redoubt} check run.trace --shard 1/1`, 1);
    assertMatch(await sh(`${redoubt} merge`, 1), /violated +1 job: run.trace/);
  });
  await t.step(`\`${redoubt} check\` loads custom invariants from the user's project`, async () => {
    const trace = `${INSTALLED}/traces/conforming/first_commit.trace`;
    const printed = await sh(`${redoubt} check ${trace} --invariants src/own.ts`);
    assertMatch(printed, /holds +commit-reaches-zone-c/);
  });
  await t.step(`\`${redoubt}\` checks a design from the user's project`, async () => {
    const found = await sh(`${redoubt} verify src/design.ts ordered-commit --html design.html`, 1);
    assertMatch(found, /ordered-commit +violated/);
    await sh("grep -q isOnWriteQuorum design.html");
    assertMatch(await sh(`${redoubt} simulate src/design.ts --swarm`, 1), /VIOLATED/);
  });
  await t.step(`\`${redoubt}\` finds and replays a failure of a user's nodes`, async () => {
    await sh(`cp ${INSTALLED}/docs/examples/simulated/first_store.ts src/nodes.ts`);
    const found = await sh(`${redoubt} simulate src/nodes.ts`, 1);
    assertStringIncludes(await sh(/Replay +(.*)/.exec(found)![1]!, 1), "commit-is-never-lost");
  });
  await t.step(`\`${redoubt}\` handles a full disk, and a slow or closed output pipe`, async () => {
    const long = `${redoubt} check ${INSTALLED}/traces/violating --json`;
    assertStringIncludes(await sh(`${redoubt} --help > /dev/full`, 3), "output: no space left");
    assertEquals(await sh(`${long} | head -c 1`, 1), "{");
    // Test a slow reader, because npx makes standard error a non-blocking pipe.
    const slowly = await sh(`${long} 2>&1 | (read -r first; echo "$first"; sleep 0.2; cat)`, 1);
    assertEquals(JSON.parse(slowly).verdict, "violated");
  });
}

async function testHeavyCommands(t: Deno.TestContext, sh: Shell): Promise<void> {
  await t.step(
    "`npx redoubt import` works after installing DuckDB as its error advises",
    async () => {
      const logs = `${INSTALLED}/docs/examples/zookeeper`;
      const line = `${NPX} import ${logs}/mapping.sql ${logs} --out logs.trace.gz`;
      await sh(/npm install .*/.exec(await sh(line, 3))![0]);
      assertMatch(await sh(`${line} && zcat logs.trace.gz`), /^commit-acked /m);
    },
  );
  await t.step("`npx redoubt prove` works after installing Z3 as its error advises", async () => {
    await sh(/npm install .*/.exec(await sh(`${NPX} prove`, 3))![0]);
    assertStringIncludes(await sh(`${NPX} prove --without quorums-meet`, 1), "NOT INDUCTIVE");
  });
  await t.step("`npx redoubt check --html` writes a report with the trace in it", async () => {
    await sh(`${NPX} check ${INSTALLED}/docs/examples/first_broken.trace --html report.html`, 1);
    await sh("grep -q first_broken report.html");
  });
  await t.step(
    "`npx redoubt drive postgres` passes a failover scenario on a live PostgreSQL",
    async () => {
      await sh(`${NPX} drive postgres --only writer-crashes`);
    },
  );
  await t.step("`drive` says how to name a store's file in a CommonJS project", async () => {
    assertStringIncludes(await sh(`${NPX} drive commonjs/store.ts`, 3), "end its name in .mts");
  });
  for (const redoubt of [NPX, DENO_RUN]) {
    await t.step(
      `\`${redoubt} drive\` catches a user's embedded store that never syncs`,
      async () => {
        const line =
          `${redoubt} drive src/store.mts --only power-cut-after-first-commit --shrink 0`;
        assertStringIncludes(await sh(line, 1), "commit-is-never-lost");
      },
    );
    await t.step(
      `\`${redoubt} drive\` finds a loss in the crash states of a user's store`,
      async () => {
        const line =
          `${redoubt} drive src/store.mts --only crash-states-sample --shrink 0 --fail-fast`;
        assertStringIncludes(await sh(line, 1), "was not synced");
      },
    );
    await t.step(`\`${redoubt} drive\` finds the model in the package`, async () => {
      await sh(`${redoubt} drive model --only writer-crashes --runs 1`);
    });
    await t.step(`\`${redoubt} drive\` makes the system calls of SQLite fail`, async () => {
      const line = `${redoubt} drive sqlite --only failed-calls-sample --states 3`;
      assertStringIncludes(await sh(line), "failed call 3");
    });
  }
}
