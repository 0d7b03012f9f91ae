import { type AppendOrRead, defineNodes } from "@redoubt/redoubt/nodes";

type Operations = readonly AppendOrRead[];

export default defineNodes({
  name: "first-store",
  start(node) {
    const lists = new Map<number, number[]>();
    function execute(operations: Operations): number[][] {
      const reads = [];
      for (const [kind, key, value] of operations) {
        if (kind === "append") lists.getOrInsert(key, []).push(value);
        else reads.push([...lists.get(key) ?? []]);
      }
      return reads;
    }
    for (const operations of node.files["log"] ?? []) execute(operations as Operations);
    return {
      async transact({ id, operations }) {
        const reads = execute(operations);
        node.disk.append("log", operations);
        node.reply(id, "ok", reads);
        await node.disk.sync("log");
      },
    };
  },
});
