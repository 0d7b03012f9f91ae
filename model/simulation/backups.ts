/**
 * What a simulated volume with backups has around its machines: a wall clock that may be wrong, and
 * backups that may lose objects.
 *
 * @module
 */
import { type BucketObject, type BucketObjects, nameOfKey } from "../hosting/bucket.ts";
import type { Address, ClockReading } from "../protocol/messages.ts";
import { omit } from "../protocol/terms.ts";
import { MARK_INTERVAL, type Time } from "../protocol/wall_clock.ts";

/** An archiver that has started from a copy of the archiver's disk, and uses the same backup. */
export const TWIN: Address = "twin";

/** The wall clock of a volume's writers. Time passes with commits and marks, so a replay has the same times. */
export class WallClock {
  /** The true time. */
  now: Time = 0;
  /** How far the clock is ahead. Unit: milliseconds. */
  offset = 0;

  /** Lets the time pass until the next mark. The serial number of its reading is the true time. */
  readForMark(): ClockReading {
    this.now += MARK_INTERVAL - this.now % MARK_INTERVAL;
    return { time: this.now + this.offset, serial: this.now };
  }
}

/** The objects under one name in the bucket. Requests are messages, so they are lost, late and repeated. */
export class SimulatedBackup {
  objects: BucketObjects = {};
  /** The names of the objects that a fault has ever removed or damaged. */
  readonly harmed = new Set<string>();

  /** Removes or damages the objects of one attempt, or all. Returns false if there are none. */
  harm(how: "lose" | "damage", attempt?: number): boolean {
    const isHit = ({ key }: BucketObject) => attempt === undefined || key.attempt === attempt;
    const hit = Object.values(this.objects).filter(isHit);
    for (const object of hit) {
      const name = nameOfKey(object.key);
      this.harmed.add(name);
      this.objects = how === "lose"
        ? omit(this.objects, name)
        : { ...this.objects, [name]: { ...object, isDamaged: true } };
    }
    return hit.length > 0;
  }
}

/** The access of one actor to a backup. An actor that replaces another gets none of that one's answers. */
export interface BucketSession {
  readonly backup: SimulatedBackup;
}
