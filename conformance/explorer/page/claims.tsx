/**
 * The view of the claims, with their recorded verdicts and evidence.
 *
 * @module
 */
import { useLayoutEffect, useState } from "preact/hooks";
import {
  basisOf,
  type ClaimResult,
  type ClaimVerdict,
  EVIDENCE,
  headingOf,
  isChoice,
} from "../../../spec/trial.ts";
import { addressOf, evidencePlace, type WalkPlace } from "../address.ts";
import { addressNow, engine, go, useAnswer } from "./hooks.ts";
import { Argument } from "./lamps.tsx";
import { explained, Loading, Panel, Problem } from "./parts.tsx";

const LOOKS: Readonly<Record<ClaimVerdict, string>> = {
  "true": "good",
  "partly true": "unsure",
  "false": "bad",
  "settled": "good",
  "open": "",
};

function Verdict({ word }: { word: ClaimVerdict }) {
  return <b class={`verdict ${LOOKS[word]}`}>{word}</b>;
}

/** Lists the claims. `claim` is the id of the claim to expand; empty for none. */
export function Claims({ claim }: { claim: string }) {
  const { value: all, error } = useAnswer("once", engine.claims);
  const [filter, setFilter] = useState("");
  useLayoutEffect(() => {
    const details = document.getElementById(`claim-${claim}`) as HTMLDetailsElement | null;
    if (!details || details.open) return;
    details.open = true;
    details.scrollIntoView();
    details.querySelector("summary")!.focus();
  }, [claim, all]);
  if (error) return <Problem>{error}</Problem>;
  if (!all) return <Loading>Loading the claims…</Loading>;
  const shown = all.filter(({ id, verdict }) => !filter || verdict === filter || id === claim);
  return (
    <>
      {claim && !all.some(({ id }) => id === claim) && (
        <Problem>There is no claim {claim}.</Problem>
      )}
      <Conclusion all={all} />
      <div class="panel choosers">
        <select
          aria-label="Verdict"
          onChange={({ currentTarget }) => {
            setFilter(currentTarget.value);
            go(addressOf({ claim: "" }), { isStep: true });
          }}
        >
          <option value="">Every verdict ({all.length})</option>
          {Object.keys(LOOKS).map((word) => (
            <option key={word} value={word}>
              {word} ({all.filter(({ verdict }) => verdict === word).length})
            </option>
          ))}
        </select>
        These counts include {all.filter(({ id }) => isChoice(id)).length} design choices.
      </div>
      {[...Map.groupBy(shown, headingOf)].map(([title, same]) => (
        <Panel key={title} name="claims" title={title}>
          {same.map((one) => <Claim key={one.id} {...one} />)}
        </Panel>
      ))}
    </>
  );
}

/** The tally of the verdicts, and the claims that are false. */
function Conclusion({ all }: { all: readonly ClaimResult[] }) {
  const claims = all.filter(({ id }) => !isChoice(id));
  const that = (wanted: ClaimVerdict) => claims.filter(({ verdict }) => verdict === wanted);
  return (
    <section class="narration" aria-label="Conclusion">
      <p class="sentence">
        Of {claims.length} things that are said about Aurora’s storage, the model finds{" "}
        {that("true").length} true, {that("partly true").length} partly true and{" "}
        {that("false").length} false, and leaves {that("open").length} open. The false ones:
      </p>
      <ul class="conclusions">
        {that("false").map(({ id, says }) => (
          <li key={id}>
            <a href={`#${addressOf({ claim: id })}`}>{says}</a>
          </li>
        ))}
      </ul>
    </section>
  );
}

function Claim(result: ClaimResult) {
  const { id, says, source, verdict, findings, instead } = result;
  // Put the open claim in the address, so that the browser's Back button returns to it.
  // Take a closed claim out, so that a link to that claim changes the address.
  const remember = ({ currentTarget: { open } }: { currentTarget: HTMLDetailsElement }) => {
    const address = addressOf({ claim: id });
    if (open) go(address, { isStep: true });
    else if (addressNow() === address) go(addressOf({ claim: "" }), { isStep: true });
  };
  return (
    <details id={`claim-${id}`} onToggle={remember}>
      <summary>
        <span class="id">{id}</span> <Verdict word={verdict} /> {says}{" "}
        <small>{basisOf(result)}</small>
      </summary>
      {findings.map(({ says, isTrue, evidence, found, trail, argument }, nth) => (
        <div key={nth} class="reading">
          <p>
            <b>{isChoice(id) ? nth === 0 ? "Taken" : "Other" : "Reading"}:</b> {explained(says)}
          </p>
          <p>
            <Verdict word={isTrue === null ? "open" : `${isTrue}`} /> {EVIDENCE[evidence]}:{" "}
            {explained(found)}.{" "}
            {trail && <a href={`#${addressOf(evidencePlace(result, nth))}`}>Open the {evidence}</a>}
          </p>
          {argument && (
            <p class="quiet">
              At its end: {explained(argument.why)}.
            </p>
          )}
          {argument && <Argument {...argument} />}
        </div>
      ))}
      {instead && (
        <p>
          <b>{verdict === "true" ? "Note" : "Instead"}:</b> {explained(instead)}
        </p>
      )}
      {isChoice(id) && <p class="quiet">Source: {explained(source)}</p>}
    </details>
  );
}

/** The banner above a walk that began at a claim: what the path shows, and links back. */
export function ClaimAtStake({ trail, evidenceOf }: WalkPlace) {
  const { value: all } = useAnswer("once", engine.claims);
  const { claim, nth } = evidenceOf!;
  const result = all?.find(({ id }) => id === claim);
  const finding = result?.findings[nth];
  if (!result || !finding?.trail) return null;
  const { says, isTrue, evidence, argument } = finding;
  return (
    <section class="panel at-stake" aria-label="The claim">
      <p>
        <a href={`#${addressOf({ claim })}`}>
          Back to {isChoice(claim) ? "design choice" : "claim"} {claim}
        </a>{" "}
        <Verdict word={result.verdict} /> {explained(result.says)}
      </p>
      <p>
        <b>The {evidence} {isTrue ? "bears out" : "refutes"}:</b> “{explained(says)}”{" "}
        {argument && <em>At its end: {explained(argument.why)}.</em>}
      </p>
      <small>
        {addressOf({ trail }) === finding.trail
          ? `This is the end of the ${evidence}.`
          : (
            <a href={`#${addressOf(evidencePlace(result, nth))}`}>
              To the end of the {evidence}
            </a>
          )}
      </small>
    </section>
  );
}
