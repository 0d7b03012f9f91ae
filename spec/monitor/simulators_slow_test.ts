import { examples } from "../testing/runs.ts";
import { testBranchingHistories } from "../testing/suites/branching_histories.ts";
import { testCrashHistories } from "../testing/suites/crash_histories.ts";
import { testSimulatedRuns } from "../testing/suites/simulated_runs.ts";

testSimulatedRuns({
  order: { correct: examples(1000, 100), faulty: examples(50, 5) },
  wall: { correct: examples(300, 30), faulty: examples(15, 1) },
});
testBranchingHistories(examples(3000, 300));
testCrashHistories({ runs: 40 });
