import { testBranchingHistories } from "../testing/suites/branching_histories.ts";
import { testCrashHistories } from "../testing/suites/crash_histories.ts";
import { testSimulatedRuns } from "../testing/suites/simulated_runs.ts";

testSimulatedRuns({
  order: { correct: 1000, faulty: 50 },
  wall: { correct: 300, faulty: 15 },
});
testBranchingHistories(3000);
testCrashHistories({ runs: 40 });
