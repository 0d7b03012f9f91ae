// Needs a glibc above 2.36. `docs/real_bugs.md` says how to give Deno a newer one.
import { Buffer } from "node:buffer";
import { Repository, Storage } from "npm:@earthmover/icechunk@2.2.2";
import { defineStore } from "@redoubt/redoubt/drive";

/** A volume is a branch, and a mark is a tag. The lists are the attributes of the root group. */
const branchOf = (volume: string) => volume === "v1" ? "main" : volume;

export default defineStore({
  name: "Icechunk 2.2.2 on S3",
  bucket: true,
  connections: true,
  timeoutSeconds: 5,
  open(_dir, { name, endpoint: endpointUrl, variables }) {
    const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = variables;
    const key = {
      type: "Static",
      field0: { accessKeyId: accessKeyId!, secretAccessKey: secretAccessKey! },
    } as const;
    const options = {
      endpointUrl,
      region: variables.AWS_REGION!,
      allowHttp: true,
      forcePathStyle: true,
    };
    return Repository.openOrCreate(Storage.newS3(name, "lists", key, options));
  },
  async transact(repository, operations, { volume }) {
    const session = await repository.writableSession(branchOf(volume));
    const group = Buffer.from(await session.store.get("zarr.json") ?? "{}").toString();
    const { attributes = {} }: { attributes?: Record<number, number[]> } = JSON.parse(group);
    const reads = [];
    for (const [kind, key, value] of operations) {
      if (kind === "read") reads.push(attributes[key] ?? []);
      if (kind === "append") attributes[key] = [...attributes[key] ?? [], value];
    }
    if (reads.length === operations.length) return reads;
    const changed = JSON.stringify({ zarr_format: 3, node_type: "group", attributes });
    await session.store.set("zarr.json", Buffer.from(changed));
    await session.commit("append");
    return reads;
  },
  mark: async (repository, { volume, mark }) =>
    repository.createTag(mark, await repository.lookupBranch(branchOf(volume))),
  backtrack: async (repository, { volume, mark }) =>
    repository.resetBranch(branchOf(volume), await repository.lookupTag(mark)),
  clone: async (repository, { volume, as, mark }) =>
    repository.createBranch(
      as,
      await (mark ? repository.lookupTag(mark) : repository.lookupBranch(branchOf(volume))),
    ),
});
