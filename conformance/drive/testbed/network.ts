/**
 * The network of the testbed: a namespace for each node, one bridge, and an nftables set of the
 * directions that are cut. Clients sit on the bridge itself, so they always reach every node.
 *
 * @module
 */
import type { Relay } from "./relay/relay.ts";
import { runTool, shell } from "./system.ts";

const SUBNET = "10.0.0";

/** The address of the testbed's own process, and so of the clients. */
export const OWN_ADDRESS = `${SUBNET}.254`;

const FILTER = `add table bridge testbed
  add set bridge testbed cut { type ipv4_addr . ipv4_addr; }
  add chain bridge testbed peers { type filter hook forward priority 0; }
  add rule bridge testbed peers ip saddr . ip daddr @cut drop`;

/** The packets that a node loses: those from its peers (`in`), to them (`out`), or both. */
export type Direction = "in" | "out" | "both";

/** A node's place in the network. */
export interface NetworkInterface {
  readonly host: string;
  /** The file that keeps the node's network namespace. */
  readonly namespace: string;
}

/** A network inside the testbed's own namespace. */
export class TestbedNetwork {
  readonly #home: string;
  /** For each address with a partition, the directions that are cut, as `FROM . TO`. */
  readonly #cuts = new Map<string, readonly string[]>();
  /** The address behind each port of the bridge. */
  readonly #hosts = new Map<string, string>();
  #relay: Promise<Relay> | undefined;
  #updates: Promise<unknown> = Promise.resolve();

  private constructor(home: string) {
    this.#home = home;
  }

  static async create(home: string): Promise<TestbedNetwork> {
    await shell(`ip link set lo up; ip link add switch up type bridge
      ip address add ${OWN_ADDRESS}/24 dev switch`);
    return new TestbedNetwork(home);
  }

  /** Adds the node with a number from 1 to 253. */
  async plugIn(number: number): Promise<NetworkInterface> {
    const link = { host: `${SUBNET}.${number}`, namespace: `${this.#home}/net${number}` };
    const script = `touch "$2"; unshare --net="$2" true
      ip link add "port$1" master switch up type veth peer name eth0 netns "$2"
      printf '%s\\n' "address add $3/24 dev eth0" "link set eth0 up" "link set lo up" |
        nsenter --net="$2" ip -batch -`;
    await shell(script, `${number}`, link.namespace, link.host);
    this.#hosts.set(`port${number}`, link.host);
    return link;
  }

  /** The relay between some addresses. It starts with its first use, and lasts until {@link endRelay}. */
  relay(hosts: readonly string[]): Promise<Relay> {
    const ports = [...this.#hosts].filter(([, host]) => hosts.includes(host)).map(([port]) => port);
    this.#relay ??= import("./relay/relay.ts").then(({ Relay }) => Relay.start(ports, hosts));
    return this.#relay;
  }

  async endRelay(): Promise<void> {
    const relay = this.#relay;
    this.#relay = undefined;
    await (await relay)?.stop();
  }

  /** Drops the packets between an address and its peers, in one direction or in both. */
  partition(host: string, peers: readonly string[], direction: Direction): Promise<unknown> {
    const inbound = direction === "out" ? [] : peers.map((peer) => `${peer} . ${host}`);
    const outbound = direction === "in" ? [] : peers.map((peer) => `${host} . ${peer}`);
    this.#cuts.set(host, [...inbound, ...outbound]);
    return this.#update();
  }

  /** Ends the partition of an address. */
  async heal(host: string): Promise<void> {
    if (!this.#cuts.has(host)) return;
    this.#cuts.delete(host);
    await this.#update();
  }

  /** Replaces the filter in one transaction, after all earlier updates. */
  #update(): Promise<unknown> {
    this.#updates = this.#updates.then(() => {
      const cuts = [...new Set([...this.#cuts.values()].flat())];
      const elements = cuts.length > 0 ? `add element bridge testbed cut { ${cuts} }` : "";
      const clear = "add table bridge testbed; delete table bridge testbed";
      return runTool("nft", [clear, FILTER, elements].join("\n"));
    });
    return this.#updates;
  }
}
