import { type AppendOrRead, applyOperations, defineNodes } from "@redoubt/redoubt/nodes";

export default defineNodes({
  name: "first-store",
  start(node) {
    const lists = new Map<number, number[]>();
    for (const logged of node.files["log"] ?? []) applyOperations(lists, logged as AppendOrRead[]);
    return {
      async transact({ id, operations }) {
        const reads = applyOperations(lists, operations);
        node.disk.append("log", operations);
        node.reply(id, "ok", reads);
        await node.disk.sync("log");
      },
    };
  },
});
