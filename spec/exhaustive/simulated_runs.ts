import { testBranchingHistories } from "../testing/suites/branching_histories.ts";
import { testSimulatedRuns } from "../testing/suites/simulated_runs.ts";
import { testSwarmTraces } from "../testing/suites/swarm_traces.ts";

testSimulatedRuns({
  order: { correct: 1000, faulty: 50 },
  wall: { correct: 300, faulty: 15 },
});
testBranchingHistories(3000);
testSwarmTraces({ runs: 150 });
