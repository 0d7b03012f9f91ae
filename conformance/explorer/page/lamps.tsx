/**
 * The invariants as lamps: not applicable, holding with a count, unknown, or violated with the argument.
 *
 * @module
 */
import { useId, useState } from "preact/hooks";
import type { Lamp } from "../frame.ts";
import { Button, count, explained, Panel } from "./parts.tsx";

const SIGNS = { holds: "✓", violated: "✕", unknown: "?", "not-applicable": "○" };

/** The violations, the earliest first: it is the likely cause of the others. */
export function violatedOf(lamps: readonly Lamp[]): Lamp[] {
  return lamps.filter(({ violation }) => violation).sort((one, other) =>
    one.violation!.at - other.violation!.at ||
    (one.violation!.rank ?? 0) - (other.violation!.rank ?? 0)
  );
}

interface LampsProps {
  readonly lamps: readonly Lamp[];
  /** The code of the one to explain, unless another is chosen or only others are violated. */
  readonly featured?: string | undefined;
  readonly goTo: (at: number) => void;
  /** Are the lamps that are not applicable shown only on request? */
  readonly folds?: boolean;
}

export function Lamps({ lamps, featured, goTo, folds = false }: LampsProps) {
  const [isFolded, setFolded] = useState(folds);
  const group = useId();
  const violated = violatedOf(lamps);
  // A choice lasts until there is something new to argue.
  const occasion = `${violated.length} ${featured}`;
  const [choice, choose] = useState({ code: "", occasion });
  const chosen = choice.occasion === occasion &&
    lamps.find(({ code }) => code === choice.code);
  const withVerdict = (wanted: Lamp["verdict"]) =>
    lamps.filter(({ verdict }) => verdict === wanted);
  const unknown = withVerdict("unknown");
  const shown = chosen ||
    (violated.length > 0 ? violated : lamps).find(({ code }) => code === featured) || violated[0] ||
    (folds ? unknown : lamps)[0];
  const holding = withVerdict("holds").length;
  const rest = `${withVerdict("not-applicable").length} not applicable`;
  const listed = lamps.filter(({ verdict }) => !isFolded || verdict !== "not-applicable");
  const summary = (
    <small>
      {violated.length > 0 && <em>{violated.length} violated,</em>}{" "}
      {unknown.length > 0 && `${unknown.length} unknown, `}
      {holding} {holding === 1 ? "holds" : "hold"}, {folds
        ? (
          <button
            type="button"
            class="link"
            aria-expanded={!isFolded}
            onClick={() => setFolded(!isFolded)}
          >
            {rest}
          </button>
        )
        : rest}
    </small>
  );
  return (
    <Panel name="lamps" title="Invariants" tools={summary}>
      <div class="lamp-row" role="radiogroup" aria-label="The invariant that is explained">
        {listed.map(({ code, verdict, statement, checks }) => (
          <label key={code} class={`lamp ${verdict}`} data-tip={statement}>
            <input
              type="radio"
              name={group}
              aria-label={`${code} ${verdict}`}
              checked={code === shown?.code}
              onChange={() =>
                choose({ code, occasion })}
            />
            <i>{SIGNS[verdict]}</i> {code}
            {verdict === "holds" && (
              <small>{` ${checks < 1000 ? checks : `${Math.floor(checks / 1000)}k`}`}</small>
            )}
          </label>
        ))}
      </div>
      <div class="argument" key={shown?.code} tabIndex={0}>
        {shown ? <Argument lamp={shown} goTo={goTo} /> : (
          <p class="quiet">
            Each lamp is a promise, with the number of its checks. Choose one to read it.
          </p>
        )}
      </div>
    </Panel>
  );
}

function Argument({ lamp, goTo }: { lamp: Lamp } & Pick<LampsProps, "goTo">) {
  const { code, statement, source, verdict, checks, note, violation } = lamp;
  return (
    <>
      {violation && (
        <p class="why">
          ✕ {explained(violation.why)}{" "}
          <Button look="link" action={() => goTo(violation.at)}>Go to where it breaks</Button>
        </p>
      )}
      <p>
        <b>{code}</b> {explained(statement)} <small>{explained(source ?? "")}</small>
      </p>
      {violation
        ? (
          <dl>
            {Object.entries({ Given: violation.given, Then: violation.so }).map(([word, lines]) =>
              lines.length > 0 && [
                <dt key={word}>{word}</dt>,
                ...lines.map((line) => <dd key={line}>{explained(line)}</dd>),
              ]
            )}
          </dl>
        )
        : (
          <p class="quiet">
            {verdict === "holds"
              ? `Holds after ${count(checks, "check")}.`
              : verdict === "unknown"
              ? "Unknown."
              : "Not applicable."} Choose a lamp to read its promise.
          </p>
        )}
      {note && <p class="quiet note">{explained(note)}</p>}
    </>
  );
}
