/**
 * The ways in which the values of a history were written.
 *
 * @module
 */
import { Column } from "./column.ts";
import type { WayOfValue } from "./event.ts";

const NO_WAY = -1;

/** The way of each step. A store has few ways, so each step holds only an index. */
export class Ways {
  readonly #texts: string[] = [];
  /** For each step up to the last that has a way, an index into the texts. */
  readonly #indices = new Column();

  set(step: number, { number, of, name }: WayOfValue): void {
    const text = `way ${number} of ${of}${name === undefined ? "" : ` (${name})`}`;
    if (!this.#texts.includes(text)) this.#texts.push(text);
    while (this.#indices.length <= step) this.#indices.push(NO_WAY);
    this.#indices.set(step, this.#texts.indexOf(text));
  }

  /** The way of a step, such as `way 3 of 4 (upsert)`, if the history has it. */
  textOf(step: number): string | undefined {
    return step < this.#indices.length ? this.#texts[this.#indices.get(step)] : undefined;
  }
}
