/**
 * The solver Z3, as WebAssembly from npm.
 *
 * @module
 */
import type { init, Z3_solver } from "z3-solver";
import { reasonOf, UsageError } from "../../cli/command.ts";
import { missingPeer } from "../../cli/peers.ts";

/** The answer of a solver. `unknown` includes a timeout. */
export type SolverAnswer = "unsat" | "unknown" | "sat";

/** The answers, indexed by Z3's result (-1, 0 or 1) plus one. */
const ANSWERS: readonly SolverAnswer[] = ["unsat", "unknown", "sat"];

/** The answer for a script of Booleans. */
export interface Assignment {
  readonly answer: SolverAnswer;
  /** The true Booleans in a model, if the answer is `sat`. */
  readonly truths?: ReadonlySet<string>;
}

type Loaded = Awaited<ReturnType<typeof init>>;
type Context = ReturnType<Loaded["Z3"]["mk_context"]>;

function truthsIn(model: string): Set<string> {
  return new Set(model.match(/^\S+(?= -> true$)/gm));
}

/** A running Z3. Its threads keep the process alive until it is disposed of. */
export class Solver implements Disposable {
  readonly #z3: Loaded["Z3"];
  readonly #threads: { terminateAllThreads(): void };

  private constructor({ Z3, em }: Loaded) {
    this.#z3 = Z3;
    this.#threads = em.PThread;
  }

  /**
   * Starts Z3.
   *
   * @param seconds The time limit for each query.
   * @throws {UsageError} If Z3 is not installed, or cannot start.
   */
  static async start(seconds: number): Promise<Solver> {
    const loaded = await import("z3-solver").then(({ init }) => init()).catch((error) => {
      throw missingPeer(error, "z3-solver", "prove needs Z3") ??
        new UsageError(`cannot start Z3: ${reasonOf(error)}`);
    });
    loaded.Z3.global_param_set("timeout", `${Math.ceil(seconds * 1000)}`);
    return new Solver(loaded);
  }

  /** The solver's name and version, without the commit that some builds add. */
  get version(): string {
    return `Z3 ${/[\d.]{3,}/.exec(this.#z3.get_full_version())?.[0]}`;
  }

  /** Is an SMT-LIB script satisfiable? */
  check(script: string): Promise<SolverAnswer> {
    return this.#inContext((context) =>
      this.#solve(context, this.#z3.mk_simple_solver(context), script)
    );
  }

  /**
   * Solves a script that has only Booleans with Z3's SAT solver, which is several times as fast on
   * such a script as the solver of {@link check}.
   *
   * @throws {SyntaxError} If Z3 cannot parse the script.
   */
  satisfy(script: string): Promise<Assignment> {
    const z3 = this.#z3;
    return this.#inContext(async (context) => {
      const solver = z3.mk_solver_from_tactic(context, z3.mk_tactic(context, "sat"));
      const answer = await this.#solve(context, solver, script);
      if (answer !== "sat") return { answer };
      const model = z3.model_to_string(context, z3.solver_get_model(context, solver));
      return { answer, truths: truthsIn(model) };
    });
  }

  async #solve(context: Context, solver: Z3_solver, script: string): Promise<SolverAnswer> {
    const z3 = this.#z3;
    z3.solver_inc_ref(context, solver);
    z3.solver_from_string(context, solver, script);
    this.#assertParsed(context);
    return ANSWERS[await z3.solver_check(context, solver) + 1]!;
  }

  /** The true Booleans in a model that meets the most soft constraints, if one is found. */
  optimize(script: string): Promise<Set<string> | undefined> {
    const z3 = this.#z3;
    return this.#inContext(async (context) => {
      const optimizer = z3.mk_optimize(context);
      z3.optimize_inc_ref(context, optimizer);
      z3.optimize_from_string(context, optimizer, script);
      this.#assertParsed(context);
      const answer = ANSWERS[await z3.optimize_check(context, optimizer, []) + 1]!;
      if (answer !== "sat") return undefined;
      return truthsIn(z3.model_to_string(context, z3.optimize_get_model(context, optimizer)));
    });
  }

  async #inContext<T>(ask: (context: Context) => Promise<T>): Promise<T> {
    const config = this.#z3.mk_config();
    const context = this.#z3.mk_context(config);
    try {
      return await ask(context);
    } finally {
      this.#z3.del_context(context);
      this.#z3.del_config(config);
    }
  }

  /** Throws on a parse error. Z3 would otherwise skip the command and solve a different problem. */
  #assertParsed(context: Context): void {
    const code = this.#z3.get_error_code(context);
    if (code !== 0) throw new SyntaxError(`Z3: ${this.#z3.get_error_msg(context, code)}`);
  }

  [Symbol.dispose](): void {
    this.#threads.terminateAllThreads();
  }
}
