/**
 * Lists the actors of a simulated volume.
 *
 * @module
 */
import { FIRST_EPOCH, instanceActors, recoveryAddress } from "../../../model/protocol/mod.ts";
import { inspect, type SimulatedVolume } from "../../../model/simulation/mod.ts";

/** The writers of a volume that are open, oldest first. */
export function openWritersOf(volume: SimulatedVolume): string[] {
  return volume.instances.map((epoch) => `w${epoch}`).filter((one) =>
    inspect(volume).is(one, "open")
  );
}

/** The actors of a volume. The first writer needs no recovery. */
export function actorsOf(volume: SimulatedVolume): string[] {
  const servers = volume.instances.flatMap((epoch) =>
    instanceActors(epoch).filter((actor) => actor !== recoveryAddress(FIRST_EPOCH))
  );
  const groups = volume.groups.flatMap((pg) => [pg, `${pg}-control`]);
  const services = ["volume", "failover", "clone", "archiver", "twin"];
  return [...servers, ...volume.segments.keys(), ...volume.replicas, ...groups, ...services]
    .filter((name) => volume.actors.has(name));
}
