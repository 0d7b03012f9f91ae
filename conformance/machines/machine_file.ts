/**
 * Loads the XState machines and their specifications from a user's file.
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
import { redoubt } from "../cli/installation.ts";
import { importFile } from "./user_module.ts";
import { importWatched, withImpureUses } from "./watched_import.ts";

/** A machine or a system that a file exports. */
export interface ExportedMachine {
  /** The name of the export, or the file name for a default export. */
  readonly name: string;
  /** The key of the export in the module. */
  readonly key: string;
  readonly machine: Machine | System;
  /**
   * The properties exported with the machine as `{ machine, always, ... }`; absent for a bare
   * machine.
   */
  readonly specification?: Specification<unknown>;
  /** One assumption for each use of the clock or of randomness while the file was loading. */
  readonly assumptions: readonly string[];
}

/** What a file exports. */
export interface MachineFile {
  /** The machines, without those that are only actors of others. */
  readonly machines: readonly ExportedMachine[];
  /** The file-level specification: the exports named `always`, `events` and so on. */
  readonly specification: Specification<unknown>;
  /** The name of an export that looks like properties but is ignored because of its name. */
  readonly misnamed: string | undefined;
}

/**
 * Imports a file, which runs its code.
 *
 * @param only Selects one export, by its name or its machine's id.
 * @throws {UsageError} If the file cannot be imported or exports no such machine.
 */
export async function loadMachines(path: string, only?: string): Promise<MachineFile> {
  if (!/\.[cm]?[jt]sx?$/.test(path)) {
    const advice = `to check a trace or a history, run: ${redoubt(`check ${path}`)}`;
    throw new UsageError(`${path} is not a JavaScript or TypeScript module; ${advice}`);
  }
  const { loaded, uses } = await withImpureUses(() => importFile(path, importWatched));
  try {
    return machinesIn(path, loaded, uses, only);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    // Reading an export runs the user's getters.
    const reason = error instanceof Error ? error.message : error;
    throw new UsageError(`cannot read the exports of ${path}: ${reason}`);
  }
}

function machinesIn(
  path: string,
  loaded: Record<string, unknown>,
  uses: readonly string[],
  only: string | undefined,
): MachineFile {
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
    assertXState5(path, value);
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

/** Export names that suggest misnamed properties, unless the file also exports real properties. */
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

/** Rejects a machine of XState 4 or 6, whether bare, in `{ machine }`, or an actor of a system. */
function assertXState5(path: string, value: unknown): void {
  const { machine = value } = Object(value);
  for (const one of [machine, ...Object.values(Object(Object(machine).actors))].map(Object)) {
    const version = "withConfig" in one ? 4 : "provide" in one && "sources" in one ? 6 : undefined;
    if (version === undefined) continue;
    throw new UsageError(`${path} exports a machine of XState ${version}; version 5 is needed`);
  }
}

function noMachineText(path: string, exports: Record<string, unknown>): string {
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

/** Lists the actors of a system, or the actors that a machine invokes or declares in `setup`. */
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
