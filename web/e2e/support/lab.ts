// Runs `parley-lab page` on a free loopback port.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const kParleyLab =
  process.env['PARLEY_LAB'] ?? fileURLToPath(new URL('../../../build/release/parley-lab', import.meta.url));

export interface Lab {
  readonly url: string;
  stop(): void;
}

export async function startLab(): Promise<Lab> {
  if (!existsSync(kParleyLab))
    throw new Error(`there is no ${kParleyLab}: build it first (./dev build), or name it in PARLEY_LAB`);
  // setpriv makes the lab exit with this process, even if this process is killed.
  const lab = spawn('setpriv', ['--pdeathsig', 'KILL', kParleyLab, 'page', '--no-browser'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  for await (const line of createInterface({ input: lab.stdout })) {
    const url = /http:\/\/\S+\//u.exec(line)?.[0];
    if (url !== undefined) return { url, stop: () => void lab.kill() };
  }
  throw new Error('parley-lab exited without printing its address');
}
