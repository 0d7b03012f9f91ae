/**
 * The relay: an nftables rule sends the frames between nodes to a tap device on the bridge, from which
 * this process writes them back when they are due. Clients bypass the relay, and partitions still drop.
 *
 * @module
 */
import { closeSync, constants, openSync } from "node:fs";
import { Libc, LONGEST_WAIT_MS, POLLIN } from "../interceptor/libc.ts";
import { OWN } from "../interceptor/system_calls.ts";
import { runTool, shell } from "../system.ts";
import { Traffic } from "./traffic.ts";

const TUN = "/dev/net/tun";
const TUNSETIFF = 0x400454ca;
/** `IFF_TAP | IFF_NO_PI`: Ethernet frames, with no header of the device. */
const PLAIN_FRAMES = 0x1002;

/** Without offloads, the kernel gives the device no frame above the usual MTU. */
const FRAME_BYTES = 2048;

/** The most frames that are read before other work has its turn. */
const BURST = 256;

/** Makes a tap device, which lasts until the returned descriptor is closed. */
function openTap(libc: Libc, name: string): number {
  const tap = openSync(TUN, constants.O_RDWR | constants.O_NONBLOCK);
  const request = new Uint8Array(40);
  new TextEncoder().encodeInto(name, request);
  new DataView(request.buffer).setUint16(16, PLAIN_FRAMES, true);
  if (libc.syscall(OWN.ioctl, tap, TUNSETIFF, request) === 0) return tap;
  closeSync(tap);
  throw new Error(`${TUN} makes no device`);
}

function forwarding(ports: readonly string[], hosts: readonly string[]): string {
  return `table netdev relay { chain peers {
    type filter hook ingress devices = { ${ports} } priority 0
    ip daddr { ${hosts} } fwd to "relay"; }; }`;
}

/** What this system needs for a relay, if it lacks anything. Call it in the testbed's network namespace. */
export async function whyNoRelay(): Promise<string | undefined> {
  try {
    const tap = openTap(await Libc.load(), "relay");
    await runTool("nft", "--check", forwarding(["lo"], ["0.0.0.1"])).finally(() => closeSync(tap));
    return undefined;
  } catch {
    return `needs ${TUN}, and nftables with \`fwd\`, which this system does not allow`;
  }
}

/** The relay of one run. Bulk transfers are several times slower through it. */
export class Relay {
  readonly #traffic = new Traffic(performance.now());
  readonly #libc: Libc;
  readonly #tap: number;
  readonly #serving: Promise<void>;
  #isStopped = false;

  private constructor(libc: Libc) {
    this.#libc = libc;
    this.#tap = openTap(libc, "relay");
    this.#serving = this.#serve();
  }

  /** @param ports The bridge's ports of the nodes, whose addresses are `hosts`. */
  static async start(ports: readonly string[], hosts: readonly string[]): Promise<Relay> {
    const relay = new Relay(await Libc.load());
    // Without `learning off`, the bridge would look for every node behind the tap device.
    const script = `ip link set relay master switch txqueuelen 10000 up
      ip link set relay type bridge_slave learning off flood off mcast_flood off; nft "$1"`;
    await shell(script, forwarding(ports, hosts));
    return relay;
  }

  /** Changes what happens to the traffic, and delivers the packets that this has freed. */
  change<Result>(change: (traffic: Traffic) => Result): Result {
    const result = change(this.#traffic);
    this.#deliver();
    return result;
  }

  async #serve(): Promise<void> {
    const entry = new Int16Array([this.#tap, 0, POLLIN, 0]);
    const buffer = new Uint8Array(FRAME_BYTES);
    while (!this.#isStopped) {
      const now = performance.now();
      const wait = Math.min(LONGEST_WAIT_MS, Math.ceil(this.#traffic.nextDue(now) - now));
      await this.#libc.poll(entry, wait);
      // The kernel acknowledges a frame while that is written, so the next frame is often there at once.
      for (let count = 0; count < BURST; count++) {
        this.#deliver();
        const size = this.#libc.syscall(OWN.read, this.#tap, buffer, FRAME_BYTES);
        if (size <= 0) break;
        this.#traffic.add(buffer.slice(0, size), performance.now());
      }
      this.#deliver();
    }
  }

  #deliver(): void {
    for (const frame of this.#traffic.takeDue(performance.now())) {
      this.#libc.syscall(OWN.write, this.#tap, frame, frame.length);
    }
  }

  /** Ends the detour. The packets that still wait are lost. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#traffic.release();
    await Promise.all([runTool("nft", "delete table netdev relay"), this.#serving]);
    closeSync(this.#tap);
  }
}
