// Waits for a condition. The deadline is long enough that missing it indicates a real failure.
import { setTimeout as pause } from 'node:timers/promises';

export const kTimeout_ms = 60_000;
const kPollInterval_ms = 20;

// Polls `check`, and returns its first result that is neither false nor undefined. An exception counts as
// "not yet".
export async function until<T>(
  what: string,
  check: () => Promise<T | false | undefined> | T | false | undefined,
  timeout_ms = kTimeout_ms,
): Promise<T> {
  const deadline = Date.now() + timeout_ms;
  let last = '';
  for (;;) {
    try {
      const found = await check();
      if (found !== false && found !== undefined) return found;
    } catch (error) {
      last = `: ${String(error)}`;
    }
    if (Date.now() > deadline)
      throw new Error(`waited ${String(timeout_ms / 1000)} s in vain: ${what}${last}`);
    await pause(kPollInterval_ms);
  }
}
