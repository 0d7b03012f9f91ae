/**
 * A user's file of XState machines: what it exports, and what it says about them.
 *
 * @module
 */
import { basename } from "node:path";
import type { AnyStateMachine, AnyStateNode } from "xstate";
import {
  isMachine,
  isSystem,
  type Machine,
  type Specification,
  specificationFields,
  type System,
} from "../../checker/mod.ts";
import { nearest } from "../../traces/mod.ts";
import { unknownName, UsageError } from "../cli/command.ts";
import { importFile } from "./user_module.ts";
import { importWatched, withImpureUses } from "./watched_import.ts";

/** A machine or a system that a file exports. */
export interface ExportedMachine {
  /** The name of the export; of the default one, that of the file. */
  readonly name: string;
  /** The name by which it is imported. */
  readonly key: string;
  readonly machine: Machine | System;
  /** What stands beside it in `{ machine, always, ... }`; absent for a bare machine. */
  readonly specification?: Specification<unknown>;
  /** What any result leans on because of what its file did while it was loaded, a sentence each. */
  readonly assumptions: readonly string[];
}

/** What a file exports. */
export interface MachineFile {
  /** The machines, without those that are only actors of others. */
  readonly machines: readonly ExportedMachine[];
  /** Its exports named `always`, `events`, and so on. */
  readonly specification: Specification<unknown>;
  /** An export that seems to hold properties, under a name that nothing reads. */
  readonly misnamed: string | undefined;
}

/**
 * Imports a file, and so runs it.
 *
 * @param only The one export that is wanted, by its name or the id of its machine.
 * @throws {UsageError} for a file that cannot be imported, or that exports no such machine.
 */
export async function loadMachines(path: string, only?: string): Promise<MachineFile> {
  const { loaded, uses } = await withImpureUses(() => importFile(path, importWatched));
  // A CommonJS module may be the machine itself.
  const exports: Record<string, unknown> = isMachine(loaded) ? { default: loaded } : loaded;
  const assumptions = uses.map((use) => `it does not matter that ${use} while it is loaded`);
  const specification = Object.fromEntries(
    Object.entries(exports).filter(([name, value]) =>
      specificationFields.includes(name) && !isMachine(value)
    ),
  );
  const all = Object.entries(exports).flatMap(([key, value]): ExportedMachine[] => {
    const isAlias = key === "default" &&
      Object.values(exports).filter((one) => one === value).length > 1;
    const name = key === "default" ? basename(path).replace(/\.\w+$/, "") : key;
    if (isAlias) return [];
    if (isMachine(value) || isSystem(value)) return [{ name, key, machine: value, assumptions }];
    const { machine, ...specification } = Object(value);
    return isMachine(machine) || isSystem(machine)
      ? [{ name, key, machine, specification, assumptions }]
      : [];
  });
  if (all.length === 0) throw new UsageError(noMachineText(path, exports));
  const misnamed = misnamedExport(exports, [specification, ...all.map((one) => one.specification)]);
  if (only === undefined) return { machines: outermost(all), specification, misnamed };
  const one = all.find(({ name }) => name === only) ??
    all.find(({ machine }) => isMachine(machine) && machine.id === only);
  if (one === undefined) throw unknownName("machine", only, all.map(({ name }) => name));
  return { machines: [one], specification, misnamed };
}

const PROPERTY_KINDS = ["always", "sometimes", "eventually"] as const;

/** Other words for properties. Beside real ones, they may be what those are made of. */
const SYNONYM = /^(invariants?|propert(y|ies)|never)$/i;

function misnamedExport(
  exports: Record<string, unknown>,
  specifications: readonly (Specification<unknown> | undefined)[],
): string | undefined {
  const read: unknown[] = specifications.flatMap((one) => PROPERTY_KINDS.map((kind) => one?.[kind]))
    .filter(Boolean);
  return Object.entries(exports).find(([name, value]) => {
    const isLikely = nearest(name, PROPERTY_KINDS) || read.length === 0 && SYNONYM.test(name);
    if (!isLikely || read.includes(value) || specificationFields.includes(name)) return false;
    const parts = Object.values(Object(value));
    return parts.length > 0 && parts.every((part) => typeof part === "function");
  })?.[0];
}

function noMachineText(path: string, exports: Record<string, unknown>): string {
  if (Object.values(exports).some((value) => "withConfig" in Object(value))) {
    return `${path} exports a machine of XState 4; version 5 is needed`;
  }
  const names = Object.keys(exports).join(", ");
  const factory = Object.keys(exports)
    .find((name) => /machine/i.test(name) && typeof exports[name] === "function");
  return `${path} exports no machine${
    names && `, only ${names}`
  }; expected: export const machine = ${factory ?? "createMachine"}(...)`;
}

function outermost(all: readonly ExportedMachine[]): ExportedMachine[] {
  const inner = new Set(
    all.flatMap((
      { machine, specification },
    ) => [...actorsOf(machine), ...specification ? [machine] : []]),
  );
  return all.filter(({ machine, specification }) => specification || !inner.has(machine));
}

/** The actors of a system, or the logic of all that a machine invokes or has in its `setup`. */
export function actorsOf(machine: Machine | System): unknown[] {
  if (isSystem(machine)) return Object.values(machine.actors);
  const invoked = ({ config, states }: AnyStateNode): unknown[] => [
    ...[config.invoke ?? []].flat().map(({ src }) => src),
    ...Object.values(states).flatMap(invoked),
  ];
  const { root, implementations } = machine as AnyStateMachine;
  return [...Object.values(implementations.actors), ...invoked(root)].filter((one) =>
    one !== machine
  );
}
