// Makes a node's wall clock and monotonic clock skip ahead, through the library in tests/process/fault_preload.cc.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { kParleyd } from '../../e2e-node/node_process';

const kLibrary = resolve(kParleyd, '../tests/libparley_fault_preload.so');
const kSkippedOffset = 16; // The offset of FaultControl::skipped_ms.

export class SkippingClock {
  private readonly folder = mkdtempSync(join(tmpdir(), 'parley-e2e-'));
  private readonly file = join(this.folder, 'control');
  private readonly control = Buffer.alloc(4_096);
  readonly nodeEnvironment = { LD_PRELOAD: kLibrary, PARLEY_TEST_FAULT_PAGE: this.file };

  constructor() {
    if (!existsSync(kLibrary))
      throw new Error(`${kLibrary} does not exist; build the target parley_fault_preload`);
    // Start with the clocks 1 ms ahead. While the total skipped time is zero, the library does not intercept
    // waits on the monotonic clock. If a wait began in that state, a later skipMinutes() could not end it
    // early.
    this.control.writeBigInt64LE(1n, kSkippedOffset);
    writeFileSync(this.file, this.control);
  }

  skipMinutes(minutes: number): void {
    this.control.writeBigInt64LE(
      this.control.readBigInt64LE(kSkippedOffset) + BigInt(minutes * 60_000),
      kSkippedOffset,
    );
    writeFileSync(this.file, this.control, { flag: 'r+' }); // The node has mapped the file, so do not truncate it.
  }

  close(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
