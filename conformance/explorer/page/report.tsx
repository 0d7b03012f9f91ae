/**
 * The report of `drive`: the verdicts, and each failure with links to its timeline.
 *
 * @module
 */
import { Fragment } from "preact";
import { addressOf } from "../address.ts";
import type { FailureSheet, LabelledLines, ReportSheet, VerdictRow } from "../report_sheet.ts";
import { opening } from "./hooks.ts";
import { count, explained, Panel, Problem } from "./parts.tsx";

const LOOKS: Readonly<Record<string, string>> = {
  passed: "good",
  failed: "bad",
  error: "bad",
  skipped: "",
};

function Verdict({ word }: { word: string }) {
  return <b class={`verdict ${LOOKS[word] ?? "unsure"}`}>{word}</b>;
}

export function ReportPage({ sheet }: { sheet: ReportSheet | undefined }) {
  if (!sheet) return <Problem>This page has no report. “drive --html” writes one.</Problem>;
  const { suite, notes, mechanisms, failures, notPassed, passed } = sheet;
  return (
    <div class="report">
      <section class="narration" aria-label="The verdict">
        <p class="sentence">
          <Verdict word={suite.verdict} /> {suite.name} <small>{suite.detail}</small>
        </p>
      </section>
      {failures.map((one, i) => <Failure key={one.name} {...one} isOpen={i === 0} />)}
      <div class="columns">
        <Panel name="verdicts" title="Mechanisms">
          <Verdicts rows={mechanisms} />
        </Panel>
        <Panel name="notes" title="What was tested">
          <Labelled rows={notes} />
        </Panel>
      </div>
      <Panel name="verdicts" title="Scenarios">
        <Verdicts rows={notPassed} />
        {passed.length > 0 && (
          <details>
            <summary>{count(passed.length, "scenario")} passed</summary>
            <Verdicts rows={passed} />
          </details>
        )}
      </Panel>
    </div>
  );
}

function Verdicts({ rows }: { rows: readonly VerdictRow[] }) {
  return (
    <ul>
      {rows.map(({ name, verdict, detail, folder }, i) => (
        <li key={i}>
          <Verdict word={verdict} />
          <span>{name}</span>
          <span class="quiet">
            {detail} <Recordings folder={folder} />
          </span>
        </li>
      ))}
    </ul>
  );
}

function Labelled({ rows }: { rows: readonly LabelledLines[] }) {
  return (
    <dl>
      {rows.map(([label, lines]) => (
        <Fragment key={label}>
          <dt>{label}</dt>
          {lines.map((line, i) => <dd key={i}>{line}</dd>)}
        </Fragment>
      ))}
    </dl>
  );
}

/** Links to the client history and the protocol trace of a saved run, as far as the page has them. */
function Recordings({ folder }: { folder: string | undefined }) {
  return opening.traces.filter(({ run }) => run && run.folder === folder).map(({ name, run }) => (
    <a key={name} href={`#${addressOf({ trace: name })}`}>{run!.title}</a>
  ));
}

function Failure(
  { name, verdict, detail, folder, statement, why, summary, evidence, replay, isOpen }:
    & FailureSheet
    & { isOpen: boolean },
) {
  return (
    <section class="panel failure" aria-label={name}>
      <header>
        <h2>
          <Verdict word={verdict} /> {name}
        </h2>
        <span>
          <Recordings folder={folder} />
        </span>
      </header>
      <Labelled rows={summary} />
      <p>
        <em>{detail}:</em> {explained(why)}.
      </p>
      <p class="quiet">The rule: {explained(statement)}</p>
      {replay && (
        <dl>
          <dt>Replay</dt>
          <dd>
            <code>{replay}</code>
          </dd>
        </dl>
      )}
      <details open={isOpen}>
        <summary>Evidence</summary>
        <Labelled rows={evidence} />
      </details>
    </section>
  );
}
