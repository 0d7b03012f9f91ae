/**
 * The page: which view the address names, and the files that are dropped on it.
 *
 * @module
 */
import { render } from "preact";
import { useRef } from "preact/hooks";
import { addressOf, placeOf, type WalkPlace } from "../address.ts";
import { useTraces } from "./files.tsx";
import { engine, opening, useAddress, useAnswer } from "./hooks.ts";
import { Problem, showTips } from "./parts.tsx";
import { TraceView } from "./trace.tsx";
import { Walk } from "./walk.tsx";

const VIEWS = { Stories: "story=", Model: "small/volume.creates", Traces: "trace=" };

function App() {
  const place = placeOrProblem(useAddress() || opening.start || VIEWS.Stories);
  const { value: catalogue = [] } = useAnswer("once", engine.catalogue);
  const { traces, open, notice } = useTraces();
  // A log is played on the machine that was looked at last.
  const own = useRef(opening.isOwn ? placeOf(opening.start!) as WalkPlace : undefined);
  if (
    own.current && "trail" in place && catalogue.some(({ name }) => name === place.trail.system)
  ) own.current = place;
  const views = Object.entries(
    own.current ? { Machine: addressOf(own.current), Logs: VIEWS.Traces } : VIEWS,
  );
  const [view] = views.at("trace" in place ? -1 : "story" in place ? 0 : -2)!;
  return (
    <>
      <header class="top">
        <h1>
          Redoubt{" "}
          <small>
            {opening.isOwn
              ? "your machines, step by step"
              : "storage in which the log is the database"}
          </small>
        </h1>
        <nav>
          {views.map(([name, address]) => (
            <a key={name} href={`#${address}`} aria-current={name === view && "page"}>{name}</a>
          ))}
        </nav>
      </header>
      <main>
        {notice}
        {"problem" in place && (
          <Problem>
            This address cannot be read: {place.problem}. <a href="#">Start again</a>
          </Problem>
        )}
        {"trace" in place && (
          <TraceView
            place={place}
            traces={traces}
            open={open}
            machine={own.current?.trail.system}
          />
        )}
        {"trail" in place && <Walk place={place} catalogue={catalogue} />}
      </main>
    </>
  );
}

function placeOrProblem(address: string): ReturnType<typeof placeOf> | { problem: string } {
  try {
    return placeOf(address);
  } catch (error) {
    return { problem: (error as Error).message };
  }
}

render(<App />, document.getElementById("app")!);
showTips();
