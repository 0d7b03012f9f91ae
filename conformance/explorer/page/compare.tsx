/**
 * The designs side by side: as a chart, as a table, and beside the published figures.
 *
 * @module
 */
import { addressOf } from "../address.ts";
import type { ComparisonSheet } from "../frame.ts";
import { searcher, useAnswer } from "./hooks.ts";
import { explained, Panel, Problem } from "./parts.tsx";

const imageOf = (svg: string) => `data:image/svg+xml,${encodeURIComponent(svg)}`;

export function Compare() {
  const { value, error } = useAnswer("once", searcher.comparison);
  if (error) return <Problem>{error}</Problem>;
  if (!value) return <p class="panel sentence" role="status">Measuring each design…</p>;
  const { charts: { wide, medium, narrow }, published: [head, ...rows] } = value;
  const [conclusion, ...reasons] = value.conclusions;
  return (
    <>
      <section class="narration" aria-label="Conclusion">
        <p class="sentence">{explained(conclusion!)}</p>
        <ul class="conclusions">{reasons.map((one) => <li key={one}>{explained(one)}</li>)}</ul>
      </section>
      <picture class="panel comparison">
        <source media="(width < 640px)" srcset={imageOf(narrow)} />
        <source media="(width < 1100px)" srcset={imageOf(medium)} />
        <img src={imageOf(wide)} alt="A bar chart for each column of the table that follows" />
      </picture>
      <Figures {...value} />
      <Panel name="published" title="Is what was published reproduced, in direction or structure?">
        <div class="table" tabIndex={0}>
          <table>
            <tr>{head!.map((cell) => <th key={cell} scope="col">{cell}</th>)}</tr>
            {rows.map((row, i) => (
              <tr key={i}>{row.map((cell, i) => <td key={i}>{explained(cell)}</td>)}</tr>
            ))}
          </table>
        </div>
      </Panel>
    </>
  );
}

function Figures({ columns, designs }: ComparisonSheet) {
  const hint = <small>A name leads to its model. A dash: not in that model.</small>;
  return (
    <Panel name="figures" title="The figures" tools={hint}>
      <div class="table" tabIndex={0}>
        <table>
          <tr>
            <th rowSpan={2} scope="col">Design</th>
            {[...Map.groupBy(columns, ({ group }) => group)].map(([group, { length }]) => (
              <th key={group} colSpan={length} scope="colgroup">{group}</th>
            ))}
          </tr>
          <tr>
            {columns.map(({ title, meaning }) => (
              <th key={title} scope="col" data-tip={meaning}>{title}</th>
            ))}
          </tr>
          {designs.map(({ name, summary, scope, cells }) => (
            <tr key={name}>
              <th scope="row">
                <a href={`#${addressOf({ trail: { system: scope, path: [] } })}`}>{name}</a>
                <small>{summary}</small>
              </th>
              {cells.map((cell, i) => <td key={i}>{cell}</td>)}
            </tr>
          ))}
        </table>
      </div>
    </Panel>
  );
}
