/**
 * Recordings of system calls that are written by hand, for the tests of crash states.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { HistoryEvent } from "../../../../spec/history/mod.ts";
import { DiskState } from "../disk.ts";
import { Interpreter } from "../interpreter.ts";
import { Recording } from "../recording.ts";
import { parseCalls } from "../system_calls.ts";

/** The output of `strace` for calls in plain text. A line may begin with the id of its thread. */
function outputOf(lines: readonly string[]): Buffer {
  const hex = (text: string) => Buffer.from(text).toString("hex").replace(/../g, "\\x$&");
  const printed = lines.map((line, i) => {
    const [, thread = "1 ", call] = /^(\d+ )?(.*)/.exec(line)!;
    const encoded = call!.replace(/(?<=")[^",]*(?=")|(?<=<)\/[^>]*/g, hex);
    return `${thread}1.${`${10 * i}`.padStart(6, "0")} ${encoded}${
      / = /.test(line) ? " <0.000001>" : ""
    }\n`;
  });
  return Buffer.from(printed.join(""));
}

/** Records calls on the folder `/d`. `ACK` stands for the acknowledgement of a commit. */
export function recordingOf(
  script: readonly string[],
  scratch: string[] = [],
  end?: DiskState,
): Recording {
  const isCall = (line: string) => line !== "ACK";
  const calls = parseCalls(outputOf(script.filter(isCall)), 0);
  const positions = script.flatMap((line, i) =>
    isCall(line) ? [] : [[outputOf(script.slice(0, i).filter(isCall)).length]]
  );
  const events = positions.map((_, i): HistoryEvent => ({
    type: "ok",
    f: "txn",
    value: [["append", 0, i]],
  }));
  end ??= new Interpreter("/d", DiskState.EMPTY, calls).disk;
  return new Recording(DiskState.EMPTY, { dir: "/d", calls, events, positions, end, scratch });
}

export const openCall = (name: string, fd: number, flags = "O_RDWR|O_CREAT") =>
  `openat(AT_FDCWD</d>, "${name}", ${flags}, 0644) = ${fd}</d/${name}>`;
export const write = (name: string, fd: number, text: string) =>
  `write(${fd}</d/${name}>, "${text}", ${text.length}) = ${text.length}`;
export const sync = (name: string, fd: number) => `fsync(${fd}</d/${name}>) = 0 (DELAYED)`;
