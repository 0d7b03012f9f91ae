/**
 * Bulk work: many keys are inserted or deleted, in transactions as large as the store takes.
 *
 * @module
 */
import type { ListOperation } from "../protocol/protocol.ts";
import type { Session } from "./session.ts";

/**
 * Sends transactions to each volume that is not idle, as many at once as there are clients. Once a
 * transaction fails, the rest of its volume are left out, because a fault may keep the store from
 * committing.
 *
 * @param draw Returns the transactions of a volume.
 */
export async function sendInBulk(
  session: Session,
  draw: (volume: string) => ListOperation[][],
): Promise<void> {
  const { clients } = session;
  const width = Math.max(1, clients.active);
  // An ordinary transaction could write a key between the draw of its delete and the delete.
  using _ = clients.resting();
  for (const volume of clients.busyVolumes) {
    const waiting = draw(volume);
    let open = 0;
    const sendMore = () => {
      while (waiting.length > 0 && open < width) {
        open++;
        const request = { volume, operations: waiting.shift()!, ...clients.connections.next() };
        clients.run(request, (completion) => {
          open--;
          if (completion === undefined) waiting.length = 0;
        });
      }
      return open === 0;
    };
    await session.work(Infinity, sendMore);
  }
}
