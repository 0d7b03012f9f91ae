/** A small sample of `spec/exhaustive/simulated_runs.ts`, with the same seeds. */
import { testBranchingHistories } from "../testing/suites/branching_histories.ts";
import { testSimulatedRuns } from "../testing/suites/simulated_runs.ts";
import { testSwarmTraces } from "../testing/suites/swarm_traces.ts";

testSimulatedRuns({ order: { correct: 6, faulty: 1 }, wall: { correct: 2, faulty: 0 } });
testBranchingHistories(10);
testSwarmTraces({ runs: 3, mutants: 1 });
