/**
 * Fast matchers derived from parses. Ohm is too slow to parse every line of a long trace, but most
 * lines have the shape of an earlier line: the same kind, fields and punctuation, with other
 * numbers and names. The matcher of a shape is the parsed line as a regular expression, in which
 * each number and name is replaced by the grammar rule that matched it.
 *
 * @module
 */
import * as ohm from "ohm-js";

/** Builds a value from the tokens of a line. Throws if a token is out of range. */
export type Build<T = unknown> = (tokens: readonly string[]) => T;

/** The shape of a parsed line. */
export interface Shape<T> {
  /**
   * Matches the lines of this shape and captures their tokens; absent if there are too many tokens.
   */
  readonly matcher: RegExp | undefined;
  readonly build: Build<T>;
  /** The tokens of the parsed line, from index 1 like the captures of `matcher`. */
  readonly tokens: readonly string[];
}

const TOKENS_MAX = 256;

/** Derives the shape of one line from the nodes of its parse, given from left to right. */
export class ShapeBuilder {
  readonly #text: string;
  readonly #grammar: ohm.Grammar;
  #pattern = "";
  #end = 0;
  /** The tokens captured so far. */
  readonly tokens = [""];
  /** Where in the line the input of the current parse starts. */
  offset = 0;

  constructor(text: string, grammar: ohm.Grammar) {
    this.#text = text;
    this.#grammar = grammar;
  }

  /** Makes the matcher accept any text of the node's grammar rule at the node's position. */
  skip(node: ohm.Node): void {
    this.#replace(node, patternOfRule(this.#grammar, node.ctorName));
  }

  /** As {@link skip}, and captures the match. Returns its index among the tokens. */
  capture(node: ohm.Node): number {
    this.#replace(node, `(${patternOfRule(this.#grammar, node.ctorName)})`);
    this.tokens.push(node.sourceString);
    return this.tokens.length - 1;
  }

  /** The finished shape. The last node passed to `skip` or `capture` must end the line. */
  finish<T>(build: Build<T>): Shape<T> {
    const { tokens } = this;
    const matcher = tokens.length > TOKENS_MAX ? undefined : new RegExp(`^${this.#pattern}$`);
    return { matcher, build, tokens };
  }

  #replace({ source }: ohm.Node, pattern: string): void {
    this.#pattern += escaped(this.#text.slice(this.#end, this.offset + source.startIdx)) + pattern;
    this.#end = this.offset + source.endIdx;
  }
}

const escaped = (text: string): string =>
  text.replace(/\W/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** A parsing expression, with the properties that Ohm's types leave out. */
interface Expression {
  readonly obj: string;
  readonly from: string;
  readonly to: string;
  readonly ruleName: string;
  readonly expr: Expression;
  readonly terms: readonly Expression[];
  readonly factors: readonly Expression[];
  readonly operator?: string;
}

const patterns = new WeakMap<object, string>();

/**
 * A non-recursive rule as a regular expression. A regular expression backtracks and Ohm does not,
 * so the two agree only on rules where backtracking finds no further match; a test checks that.
 */
function patternOfRule(grammar: ohm.Grammar, name: string): string {
  const { body } = grammar.rules[name]!;
  if (!patterns.has(body)) patterns.set(body, patternOf(grammar, body as unknown as Expression));
  return patterns.get(body)!;
}

function patternOf(grammar: ohm.Grammar, expression: Expression): string {
  const { obj, from, to, ruleName, expr, terms, factors, operator } = expression;
  const is = (type: unknown) => expression instanceof (type as typeof Object);
  const inner = (part: Expression) => patternOf(grammar, part);
  const { Terminal, Range, Apply, Seq, Iter, Alt } = ohm.pexprs;
  if (is(Terminal)) return obj.length === 1 ? `[${escaped(obj)}]` : escaped(obj);
  // The regular expression matches UTF-16 units, so cap the range at U+FFFF.
  if (is(Range)) return `[${escaped(from)}-${escaped(to.length > 1 ? "\uffff" : to)}]`;
  if (is(Apply)) return patternOfRule(grammar, ruleName);
  if (is(Seq)) return factors.map(inner).join("");
  if (is(Iter)) return `(?:${inner(expr)})${operator}`;
  if (!is(Alt)) throw new TypeError(`${expression} has no regular expression`);
  // One character class is much faster than a choice between several.
  const choices = terms.map(inner);
  const areClasses = choices.every((choice) => /^\[[^\]]*\]$/.test(choice));
  return areClasses ? choices.join("").replaceAll("][", "") : `(?:${choices.join("|")})`;
}

const BUCKETS = 512;
const BUCKET_MAX = 256;

/** Reads lines with the shapes of earlier lines, and calls `parse` for a line of a new shape. */
export class ShapeCache<T> {
  readonly #parse: (text: string) => Shape<T>;
  /** Shapes by a hash of the first word of their lines; frequent shapes move to the front. */
  readonly #buckets = Array.from({ length: BUCKETS }, (): Shape<T>[] => []);

  constructor(parse: (text: string) => Shape<T>) {
    this.#parse = parse;
  }

  /** The value of a line. An invalid line always goes to `parse`, which locates the error. */
  read(text: string): T {
    const shapes = this.#buckets[hashOfFirstWord(text)]!;
    for (let i = 0; i < shapes.length; i++) {
      const shape = shapes[i]!;
      const tokens = shape.matcher!.exec(text);
      if (tokens === null) continue;
      if (i > 0) {
        shapes[i] = shapes[i - 1]!;
        shapes[i - 1] = shape;
      }
      try {
        return shape.build(tokens);
      } catch {
        break;
      }
    }
    const shape = this.#parse(text);
    const value = shape.build(shape.tokens);
    if (shape.matcher !== undefined) shapes.unshift(shape);
    if (shapes.length > BUCKET_MAX) shapes.pop();
    return value;
  }
}

const SPACE = 32;

function hashOfFirstWord(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code > SPACE) hash = (Math.imul(hash, 31) + code) | 0;
    else if (hash !== 0) break;
  }
  return hash & (BUCKETS - 1);
}
