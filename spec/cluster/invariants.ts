/**
 * Where endpoints lead, whom a failover promotes, and what a cache may keep through it: E1, E2, E4 to
 * E6.
 *
 * @module
 */
import { mayServe } from "../../model/basics.ts";
import { THREE_COPIES } from "../example_traces.ts";
import { isFormerWriter } from "../history.ts";
import {
  defineInvariant,
  type Finding,
  listNames,
  type Violation,
  violation,
} from "../invariant.ts";
import { failoverChoice, isServing, isUnavailable, type View } from "../view.ts";
import type { CustomEndpointFacts, FailoverAttributes } from "./view.ts";

/** While a failover is under way, endpoints may still lead where they led before. */
export const endpointsLeadToTheirInstances = defineInvariant({
  id: "endpoints-lead-to-their-instances",
  code: "E1",
  statement:
    "Once nothing is in flight, the writer endpoint leads to the instance that opened the volume " +
    "last to write, and the reader endpoint to replicas only, if there are any.",
  source: "User Guide (Connection management)",
  needs: [["end"], ["endpoint"], ["open", "promote"]],
  example: `
    declares kinds=open,endpoint,promote
    open instance=w role=writer
    ✓ open instance=r1 role=replica
    endpoint name=cluster role=writer instances=w
    ✓ endpoint name=ro role=reader instances=r1
    ✓ promote instance=r1  # the endpoints follow, and the old writer reads
    ✓ open instance=w role=replica
    ✓ endpoint name=cluster role=writer instances=r1
    ✓ endpoint name=ro role=reader instances=w
    ✗ promote instance=r1
    end
  `,
}, {
  end(view) {
    const { writer } = view.instances;
    // During a failover it is not settled who writes.
    if (writer === undefined || !view.recoveries.isOpen || isUnavailable(view, writer)) return 0;
    // Where crashes cannot be seen, no replica is known to be there.
    const readers = !view.isVisible("crash") ? [] : [...view.cluster.replicas]
      .filter((name) => name !== writer && isServing(view, name));
    let met = 0;
    for (const [name, { role, instances }] of view.cluster.endpoints) {
      const finding = role === "writer"
        ? checkWriterEndpoint(name, instances, writer)
        : role === "reader" && readers.length > 0
        ? checkReaderEndpoint(view, name, instances, readers)
        : 0;
      if (typeof finding !== "number") return finding;
      met += finding;
    }
    return met;
  },
});

function checkWriterEndpoint(name: string, instances: readonly string[], writer: string): Finding {
  if (instances.join() === writer) return 1;
  const to = instances.length === 0 ? "nowhere" : `to ${listNames(instances)}`;
  return violation()`
    Endpoint ${name} is for the writer and leads ${to}, but ${writer} writes
    given: ${writer} opened the volume last, to write
    given: endpoint ${name} leads ${to} since an earlier line
    given: nothing is in flight any more
    so: nothing is still to come that would move the endpoint
    so: clients that want to write never reach ${writer}`;
}

function checkReaderEndpoint(
  { cluster, faults, instances: { writer } }: View,
  name: string,
  instances: readonly string[],
  readers: readonly string[],
): Finding {
  const others = listNames(readers);
  if (instances.includes(writer!)) {
    return violation()`
      Endpoint ${name} is for readers and leads to the writer ${writer}, though ${others} can read
      given: ${writer} opened the volume last, to write
      given: ${others} opened the volume to read, and are in reach
      given: nothing is in flight any more
      so: the reader endpoint leads to the writer only where there is no replica
      so: there is ${others}`;
  }
  const gone = instances.find((instance) =>
    cluster.crashedTargets.get(name)?.has(instance) && faults.crashed.has(instance)
  );
  // The role of an instance is unknown unless the trace shows it opening the volume.
  if (gone === undefined) return instances.every((one) => readers.includes(one)) ? 1 : 0;
  return violation()`
    Endpoint ${name} is for readers and leads to ${gone}, which had crashed, though ${others} can
      read
    given: ${gone} crashed before the line that leads ${name} there, and did not come back
    given: nothing is in flight any more
    so: the reader endpoint leads to instances that read
    so: ${gone} reads nothing any more`;
}

/** A replica that was out of reach when the choice was made may have been passed over. */
export const failoverPicksTheFirstInLine = defineInvariant({
  id: "failover-picks-the-first-in-line",
  code: "E2",
  statement:
    "A failover promotes a reachable replica, and prefers the lowest promotion tier and then the " +
    "largest size among those that have been ready since it began.",
  source: "User Guide (High availability)",
  needs: [["open"], ["promote"], ["crash", "freeze", "partition", "az-down"]],
  example: `
    ✓ declares kinds=open,promote,crash,volume-epoch
    ✗ declares kinds=open,promote,crash
    ✓ instance name=w tier=1 size=16
    ✓ instance name=r1 tier=1 size=2
    ✓ instance name=r2 tier=1 size=16
    ✓ instance name=r3 tier=0 size=4
    ✓ open instance=w role=writer
    ✓ open instance=r1 role=replica
    ✗ instance name=r1 tier=1
    ✗ instance name=r2 tier=0
    open instance=r2 role=replica
    ✓ open instance=r3 role=replica
    ✓ crash node=r3
    ✓ crash node=w
    ✓ volume-epoch vepoch=2 instance=r2
    ✓ open instance=r3 role=replica  # too late: r2 is chosen
    ✓ promote instance=r2
    ✗ promote instance=r1
  `,
}, {
  promote(view, { instance, asked = false }) {
    const { choices, attributes } = view.cluster;
    const chosen = attributes.get(instance);
    const { isDown, ready } = choices.get(instance) ?? failoverChoice(view, instance);
    if (ready.length > 0 && isDown) {
      return violation("instance")`
        ${instance} is promoted while it is out of reach, and ${listNames(ready)} can serve
        given: ${instance} crashed or was cut off on an earlier line, and no line says that it is back
        given: opened the volume to read, and can be reached: ${listNames(ready)}
        so: clients that want to write are led to ${instance}, and nobody answers them
        so: ${listNames(ready)} would`;
    }
    // If crashes are not recorded, a replica that was passed over may be down.
    if (asked || chosen?.tier === undefined || !view.isVisible("crash")) return 0;
    const others = ready.filter((name) => attributes.get(name)?.tier !== undefined);
    const better = others.find((name) => isPreferred(attributes.get(name)!, chosen));
    if (better === undefined) return others.length;
    const isTie = attributes.get(better)!.tier === chosen.tier;
    const describe = (name: string) => {
      const { tier, size } = attributes.get(name)!;
      return `${name}, of tier ${tier}${isTie ? ` and size ${size}` : ""}`;
    };
    const rule = isTie
      ? "of one tier the largest instance is promoted first"
      : "the instance of the lowest tier is promoted first";
    return violation("instance")`
      ${describe(instance)}, is promoted, and ${describe(better)}, is passed over
      given: ${better} opened the volume to read, and was ready since the failover began
      given: nobody asked for ${instance}
      so: ${rule}
      so: that is ${better}`;
  },
});

function isPreferred(one: FailoverAttributes, other: FailoverAttributes): boolean {
  if (one.tier !== other.tier) return one.tier! < other.tier!;
  return one.size !== undefined && other.size !== undefined && one.size > other.size;
}

/** A cache may outlive the engine, and a promoted replica brings its own. */
export const keptPagesHoldNothingAnnulled = defineInvariant({
  id: "kept-pages-hold-nothing-annulled",
  code: "E4",
  statement:
    "After a recovery no instance keeps a cached page with a record that the recovery annulled.",
  source:
    "User Guide (Storage and reliability: the cache survives), S17 §4.3 (what it may keep is derived)",
  needs: [["recovery"], ["cache"]],
  example: `
    ✓ declares kinds=write,recovery,open,cache
    ✗ declares kinds=write,recovery,cache
    ${THREE_COPIES}
    write lsn=1 pg=p0 prev=0 page=7 cpl
    ✓ write lsn=2 pg=p0 prev=1 page=8 cpl
    ✓ recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=11
    ✗ recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10
    cache instance=w page=7 lsn=1 result=kept
    ✓ cache instance=w page=8 lsn=2 result=dropped
    ✓ open instance=w role=writer vepoch=2
  `,
}, {
  cache(view, { instance, page, lsn, result }) {
    const { recoveries } = view;
    if (recoveries.vepoch === 0 || result === "dropped" || isFormerWriter(view, instance)) return 0;
    const annulled = recoveries.annulling(lsn);
    if (annulled === undefined) return 1;
    const { from, to, vepoch } = annulled;
    return violation("lsn")`
      ${instance} keeps page ${page} with LSN ${lsn}, annulled by the recovery of volume epoch
        ${vepoch}
      given: the recovery of volume epoch ${vepoch} annulled the LSNs above ${from} up to ${to}
      given: the last record of page ${page} in the cache is LSN ${lsn}, one of them
      so: an annulled record is no part of the volume
      so: ${instance} shows it to its clients`;
  },
});

/** Its list stays what it is when roles change; if nobody on it can serve, it leads nowhere. */
export const customEndpointsLeadToWhomTheyAreFor = defineInvariant({
  id: "custom-endpoints-lead-to-whom-they-are-for",
  code: "E5",
  statement:
    "Once nothing is in flight, a custom endpoint leads to exactly those instances that its list " +
    "allows, that are in reach and that have the role it is for.",
  source: "User Guide (Connection management: membership rules for custom endpoints)",
  needs: [["end"], ["endpoint"], ["custom-endpoint"], ["open", "promote"]],
  example: `
    ✓ declares kinds=open,endpoint,custom-endpoint,promote,crash
    ✗ declares kinds=open,endpoint,custom-endpoint,promote
    ✓ open instance=w role=writer
    open instance=r1 role=replica
    ✓ open instance=r2 role=replica
    custom-endpoint name=reports type=reader members=r1
    ✓ custom-endpoint name=rest type=reader excluded=r1
    endpoint name=reports role=custom instances=r1
    ✓ endpoint name=rest role=custom instances=r2
    ✓ crash node=w
    promote instance=r1
    ✓ endpoint name=reports role=custom  # r1 stays on the list, and is no reader
    ✓ open instance=w role=replica
    ✓ endpoint name=rest role=custom instances=r2,w  # w is one of the rest now
    end
  `,
}, {
  end(view) {
    const { writer } = view.instances;
    // During a failover it is not settled who writes.
    if (writer === undefined || !view.recoveries.isOpen) return 0;
    let met = 0;
    for (const [name, { role, instances }] of view.cluster.endpoints) {
      const endpoint = view.cluster.custom.get(name);
      if (role !== "custom" || endpoint === undefined) continue;
      const wrong = checkCustomEndpoint(view, name, endpoint, instances);
      if (wrong !== undefined) return wrong;
      met++;
    }
    return met;
  },
});

function checkCustomEndpoint(
  view: View,
  name: string,
  endpoint: CustomEndpointFacts,
  instances: readonly string[],
): Violation | undefined {
  for (const instance of instances) {
    const why = whyNotServed(view, endpoint, instance);
    if (why === undefined) continue;
    return violation()`
      Endpoint ${name} leads to ${instance}, which ${why}
      given: endpoint ${name} leads to ${instance} since an earlier line
      given: ${instance} ${why}
      given: nothing is in flight any more
      so: nothing is still to come that would move the endpoint
      so: clients of ${name} are led to an instance that it is not for`;
  }
  const left = [...new Set([...view.cluster.replicas, view.instances.writer!])]
    .filter((instance) => isServing(view, instance) && !instances.includes(instance))
    .filter((instance) => whyNotServed(view, endpoint, instance) === undefined);
  if (left.length === 0) return undefined;
  return violation()`
    Endpoint ${name} does not lead to ${listNames(left)}, which it is for
    given: opened the volume and are in reach: ${listNames(left)}
    given: nothing is in flight any more
    so: nothing is still to come that would move the endpoint
    so: ${listNames(left)} get none of the clients that are meant for them`;
}

/** Why an endpoint may not lead to an instance, if it may not. */
function whyNotServed(
  view: View,
  endpoint: CustomEndpointFacts,
  instance: string,
): string | undefined {
  if (!mayServe(endpoint, instance)) {
    return endpoint.members === undefined ? "is excluded" : "is not on its list";
  }
  if (endpoint.type === "reader" && instance === view.instances.writer) {
    return "writes, and it is for readers";
  }
  return isUnavailable(view, instance) ? "is out of reach" : undefined;
}

/** Its clients want that very instance, be it the writer or not. */
export const instanceEndpointsStayWithTheirInstance = defineInvariant({
  id: "instance-endpoints-stay-with-their-instance",
  code: "E6",
  statement: "The endpoint of an instance always leads to that instance, or nowhere.",
  source: "User Guide (Connection management: instance endpoints)",
  needs: [["endpoint"]],
  example: `
    ✓ declares kinds=open,endpoint,promote
    ✗ declares kinds=endpoint
    endpoint name=w.db role=instance instances=w
    ✓ open instance=w role=writer
    ✓ promote instance=r1
    ✓ endpoint name=w.db role=instance
    ✓ endpoint name=w.db role=instance instances=w
    ✗ endpoint name=w.db role=instance instances=r1
  `,
}, {
  endpoint({ cluster }, { name, role, instances = [] }) {
    if (role !== "instance" || instances.length === 0) return 0;
    const owner = cluster.owners.get(name) ?? instances[0]!;
    const others = instances.filter((instance) => instance !== owner);
    if (others.length === 0) return cluster.owners.has(name) ? 1 : 0;
    return violation("instances")`
      Endpoint ${name} is that of ${owner}, and leads to ${listNames(others)}
      given: ${name} is the endpoint of one instance: ${owner}
      so: clients that ask for ${owner} get ${listNames(others)}`;
  },
});
