/**
 * A store of three servers that elect their leader over the network. The default export is correct, and
 * `voting.ts#NAME` has one bug.
 *
 * @module
 */
import { defineStore, type Node, Rejected, type StoreDefinition } from "../../api/define_store.ts";

const BUGS = {
  "reads-alone": "A leader answers a read without asking whether it still leads.",
  "acknowledges-early": "A follower acknowledges a write before its sync.",
  "votes-by-length": "A vote goes to a candidate with more writes, whatever their term.",
  "forgets-unreadable-state": "A server that cannot read its state starts without one.",
} as const;

const SERVER = `${import.meta.dirname}/voting_server.ts`;

const addressOf = ({ host, port }: Node) => `${host}:${port}`;

function storeWith(bug: string): StoreDefinition {
  return defineStore({
    name: `three voters: ${bug}`,
    nodes: 3,
    tolerates: { down: "node", wiped: "none" },
    start: (node, { nodes }) => [
      ...[Deno.execPath(), "run", "--quiet", "--allow-all", "--no-config", SERVER],
      ...[bug, node.dir, node.host, `${node.port}`],
      ...nodes.filter((peer) => peer !== node).map(addressOf),
    ],
    async transact(node, operations, { signal }) {
      const body = JSON.stringify(operations.map((operation) => operation.slice(0, 3)));
      const answer = await fetch(`http://${addressOf(node)}`, { method: "POST", body, signal });
      const text = await answer.text();
      if (answer.ok) return JSON.parse(text);
      throw answer.status === 409 ? new Rejected(text) : new Error(text);
    },
    async writer(node, { nodes }) {
      const leader = await (await fetch(`http://${addressOf(node)}`)).text();
      return nodes.find((one) => addressOf(one) === leader)?.name;
    },
  });
}

export default storeWith("correct");

/** The stores with a bug, by its name. */
export const VOTERS = Object.fromEntries(Object.keys(BUGS).map((bug) => [bug, storeWith(bug)]));
