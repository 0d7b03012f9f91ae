/**
 * Reads the headers of an Ethernet frame with an IPv4 packet. Nothing here knows a store's protocol.
 *
 * @module
 */

/** The headers of a packet between two nodes. */
export interface PacketHeaders {
  /** The addresses of the sender and of the receiver. */
  readonly from: string;
  readonly to: string;
  /** The addresses and the ports. The packets of one flow keep their order. */
  readonly flow: string;
  /** Present for TCP. */
  readonly segment?: {
    /** The sequence number after the segment's last byte. */
    readonly end: number;
    readonly opens: boolean;
    /** True for the last segment of a write. */
    readonly endsWrite: boolean;
  };
}

const ETHERNET_BYTES = 14;
const IPV4 = 0x0800;
const TCP = 6;
const SYN = 0x02;
const PUSH = 0x08;

/** The least size of a frame with the ports of UDP or TCP. */
const LEAST_BYTES = ETHERNET_BYTES + 24;

/** Returns undefined unless the frame has an IPv4 packet. */
export function headersOf(frame: Uint8Array): PacketHeaders | undefined {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.length);
  if (frame.length < LEAST_BYTES || view.getUint16(12) !== IPV4) return undefined;
  const ip = frame.subarray(ETHERNET_BYTES);
  const from = ip.subarray(12, 16).join(".");
  const to = ip.subarray(16, 20).join(".");
  const ipBytes = 4 * (ip[0]! & 0x0f);
  const inner = ip.subarray(ipBytes);
  const flow = `${from} ${to} ${inner.subarray(0, 4)}`;
  if (ip[9] !== TCP || inner.length < 20) return { from, to, flow };
  const payloadBytes = view.getUint16(ETHERNET_BYTES + 2) - ipBytes - 4 * (inner[12]! >> 4);
  const segment = {
    end: view.getUint32(ETHERNET_BYTES + ipBytes + 4) + payloadBytes,
    opens: (inner[13]! & SYN) !== 0,
    endsWrite: payloadBytes > 0 && (inner[13]! & PUSH) !== 0,
  };
  return { from, to, flow, segment };
}
