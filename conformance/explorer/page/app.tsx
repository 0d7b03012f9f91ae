/**
 * The page: which view the address names, and the files that are dropped on it.
 *
 * @module
 */
import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { addressOf, placeOf } from "../address.ts";
import type { TextFile } from "../frame.ts";
import { engine, go, opening, useAddress, useAnswer } from "./hooks.ts";
import { Problem, showTips } from "./parts.tsx";
import { TraceView } from "./trace.tsx";
import { Walk } from "./walk.tsx";

const VIEWS = { Stories: "story=", Model: "small/volume.creates", Traces: "trace=" };

function App() {
  const place = placeOrProblem(useAddress() || opening.start || VIEWS.Stories);
  const { value: catalogue = [] } = useAnswer("once", engine.catalogue);
  const { traces, open, problem } = useTraces();
  const view = "trace" in place ? "Traces" : "story" in place ? "Stories" : "Model";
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
        <nav hidden={opening.isOwn}>
          {Object.entries(VIEWS).map(([name, address]) => (
            <a key={name} href={`#${address}`} aria-current={name === view && "page"}>{name}</a>
          ))}
        </nav>
      </header>
      <main>
        {problem && <Problem>{problem}</Problem>}
        {"problem" in place && <Problem>This address cannot be read: {place.problem}.</Problem>}
        {"trace" in place && <TraceView place={place} traces={traces} open={open} />}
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

/** The traces inside the page, and those that the reader adds. */
function useTraces() {
  const [traces, setTraces] = useState(opening.traces);
  const [problem, setProblem] = useState("");
  const open = async (chosen: readonly File[]) => {
    try {
      if (chosen.length === 0) throw new Error("there is no .trace or .jsonl file in it");
      const files = await Promise.all(
        chosen.toSorted((one, other) => one.name < other.name ? -1 : 1).map(textOf),
      );
      const name = `${files[0]!.name}${files.length > 1 ? ` and ${files.length - 1} more` : ""}`;
      setTraces((known) => [{ name, files }, ...known.filter((one) => one.name !== name)]);
      setProblem("");
      go(addressOf({ trace: name }));
    } catch (error) {
      setProblem(`That cannot be opened: ${(error as Error).message}`);
    }
  };
  useEffect(() => {
    addEventListener("dragover", (event) => event.preventDefault());
    addEventListener("drop", async (event) => {
      event.preventDefault();
      const dropped = [...event.dataTransfer!.items].map((item) => {
        const entry = item.webkitGetAsEntry();
        return entry?.isDirectory ? tracesIn(entry) : item.getAsFile() ?? [];
      });
      open((await Promise.all(dropped)).flat());
    });
  }, []);
  return { traces, open, problem };
}

async function tracesIn(entry: FileSystemEntry): Promise<File[]> {
  if (entry.isFile) {
    const isTrace = /\.(trace|jsonl)(\.gz)?$/.test(entry.name);
    return isTrace
      ? [await new Promise((resolve) => (entry as FileSystemFileEntry).file(resolve))]
      : [];
  }
  const reader = (entry as FileSystemDirectoryEntry).createReader();
  const files: File[] = [];
  while (true) {
    const entries = await new Promise<FileSystemEntry[]>((resolve) => reader.readEntries(resolve));
    if (entries.length === 0) return files;
    for (const inner of entries) files.push(...await tracesIn(inner));
  }
}

async function textOf(file: File): Promise<TextFile> {
  const bytes = file.name.endsWith(".gz")
    ? file.stream().pipeThrough(new DecompressionStream("gzip"))
    : file;
  return { name: file.name, text: await new Response(bytes).text() };
}

render(<App />, document.getElementById("app")!);
showTips();
