// Creates request ids, which are UUIDv7 values and so contain the time of a write's first attempt. If this
// machine's clock is wrong, a node may refuse an id with the error REQUEST_ID_AHEAD or REQUEST_ID_FORGOTTEN.
// Both errors carry the node's time in server_time, and later ids use that time.
const kMaxAhead_ms = 60_000; // The cluster refuses ids that are further ahead of its clock than this.

export class RequestIds {
  private offset_ms = 0;

  constructor(private readonly now: () => number = Date.now) {}

  make(): string {
    const bytes = crypto.getRandomValues(new Uint8Array(16));
    const time = BigInt(Math.max(0, Math.round(this.now() + this.offset_ms)));
    for (let at = 0; at < 6; ++at) bytes[at] = Number((time >> BigInt(8 * (5 - at))) & 0xffn);
    bytes[6] = 0x70 | ((bytes[6] ?? 0) & 0x0f);
    bytes[8] = 0x80 | ((bytes[8] ?? 0) & 0x3f);
    const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
    return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
  }

  setServerTime(serverTime_ms: number): void {
    this.offset_ms = serverTime_ms - this.now();
  }

  // Estimates how long it will be until the cluster accepts `requestId`, whose timestamp is too far ahead.
  // The estimate uses the clock value that a node last reported. The node's clock kept running while that
  // report was in transit, so the clock is further ahead than assumed here, and the real wait may be shorter.
  timeUntilAccepted_ms(requestId: string): number {
    const time_ms = parseInt(requestId.replace('-', '').slice(0, 12), 16);
    return time_ms - (this.now() + this.offset_ms) - kMaxAhead_ms;
  }
}
