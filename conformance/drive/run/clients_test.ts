import { assertEquals } from "@std/assert";
import { AdapterConnection } from "../protocol/connection.ts";
import { diskStore } from "../testing/stores.ts";
import { Clients } from "./clients.ts";
import { Journal } from "./journal.ts";

Deno.test("a temporary change of the load ends without undoing the changes of other fields", async () => {
  await using connection = await AdapterConnection.open(diskStore());
  const clients = new Clients(connection, new Journal(), { seed: 1, steps: [] }, () => {});
  const before = clients.load;
  {
    using _resting = clients.resting();
    using _filling = clients.fillingLog();
    assertEquals(clients.load, { ...before, isFilling: true });
    clients.changeLoad({ pace: 7 });
  }
  assertEquals(clients.load, { ...before, pace: 7 });
});
