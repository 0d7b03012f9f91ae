/**
 * The chart beside the picture: one of the mechanisms, or the whole machine of one actor.
 *
 * @module
 */
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Mechanism } from "../../../model/mod.ts";
import type { ChartTransition } from "../chart/chart.ts";
import type { SystemVariant } from "../engine/engine.ts";
import type { ActorFrame, Choice } from "../frame.ts";
import type { Occupants } from "../stage.ts";
import { engine, useAnswer } from "./hooks.ts";
import { MECHANISM_TITLES, withoutSummary } from "./mechanisms.tsx";
import { explained, Panel } from "./parts.tsx";
import { type Offer, Sheet } from "./sheet.tsx";

/** What the panel of the charts shows: a mechanism, or whole machines. */
export type ChartChoice = Mechanism | "machines";

export function ChartChooser(
  { chosen, choose }: { chosen: ChartChoice; choose: (choice: ChartChoice) => void },
) {
  return (
    <select
      aria-label="Chart"
      value={chosen}
      onChange={({ currentTarget }) => choose(currentTarget.value as ChartChoice)}
    >
      {Object.entries(MECHANISM_TITLES).map(([name, title]) => (
        <option key={name} value={name}>{title}</option>
      ))}
      <option value="machines">Whole machines</option>
    </select>
  );
}

interface ChartProps {
  readonly choices: readonly Choice[];
  readonly take: (move: string) => void;
  /** The control that switches to another chart. */
  readonly chooser?: ComponentChildren;
}

/** Offers the first choice that gives a transition's event to an actor in the source state. */
function offersOf({ choices, take }: ChartProps, occupants: Occupants) {
  return ({ id, source, event }: ChartTransition): Offer | undefined => {
    const choice = choices.find(({ events, transitions = [id] }) =>
      transitions.includes(id) &&
      events.some(([actor, type]) =>
        type === event && occupants[source]!.some((one) => one.actor === actor)
      )
    );
    return choice && { tip: `${choice.who} ${choice.what}`, take: () => take(choice.move) };
  };
}

export function MechanismChart(
  props: ChartProps & { mechanism: Mechanism; occupants: Occupants; taken: readonly string[] },
) {
  const { mechanism, occupants, taken, chooser } = props;
  const chart = useAnswer("once", engine.mechanisms).value?.[mechanism];
  return (
    <Panel name="charts" title="State chart" tools={<div class="choosers">{chooser}</div>}>
      <Sheet
        chart={chart && withoutSummary(chart)}
        occupants={occupants}
        taken={taken}
        offerFor={offersOf(props, occupants)}
      />
    </Panel>
  );
}

/** Returns the last actor that changed state, else the last that got an event, else the first. */
function moved(actors: readonly ActorFrame[]): ActorFrame {
  return actors.findLast(({ active, before }) => `${active}` !== `${before}`) ??
    actors.findLast(({ taken }) => taken.length > 0) ?? actors[0]!;
}

export function MachineChart(
  props: ChartProps & { variant: SystemVariant; actors: readonly ActorFrame[] },
) {
  const { variant, actors, chooser } = props;
  const [pinned, pin] = useState("");
  const chosen = actors.find(({ name }) => name === pinned);
  const actor = chosen ?? moved(actors);
  const { key, value: chart } = useAnswer(actor.chart, () => engine.chart(variant, actor.chart));
  const occupant = { actor: actor.name, label: actor.name };
  const occupants = Object.fromEntries(actor.active.map((id) => [id, [occupant]]));
  const take = (move: string) => {
    pin(actor.name);
    props.take(move);
  };
  const tools = (
    <div class="choosers">
      {chooser}
      {actors.length > 1 && (
        <select
          aria-label="Whose chart"
          value={chosen?.name ?? ""}
          onChange={({ currentTarget }) => pin(currentTarget.value)}
        >
          <option value="">Follow the step</option>
          {actors.map(({ name }) => <option key={name}>{name}</option>)}
        </select>
      )}
    </div>
  );
  return (
    <Panel name="charts" title={`The state chart of ${actor.name}`} tools={tools}>
      <Sheet
        chart={key === actor.chart ? chart : undefined}
        occupants={occupants}
        taken={actor.taken}
        refusing={actor.refusing.map(({ guard }) => guard)}
        offerFor={offersOf({ ...props, take }, occupants)}
      />
      <Details {...actor} />
    </Panel>
  );
}

function Details({ name, context, refusing }: ActorFrame) {
  return (
    <details>
      <summary>
        The context of {name}
        {refusing.length > 0 && ", and the guards that refuse"}
      </summary>
      <div class="inner" tabIndex={0}>
        <ul class="refusing">
          {refusing.map(({ guard, rule = "", moves }) => (
            <li key={guard}>
              <s>{guard}</s>{" "}
              would now refuse “{moves[0]}”{moves.length > 1 && ` and ${moves.length - 1} more`}.
              {" "}
              {explained(rule)}
            </li>
          ))}
        </ul>
        <dl class="context">
          {Object.entries(context).map((
            [field, value],
          ) => [<dt key={field}>{field}</dt>, <dd key={`${field}=`}>{value}</dd>])}
        </dl>
      </div>
    </details>
  );
}
