// Runs one parleyd process. The program is the release build, or the one that PARLEYD names. The node exits
// with the test process, even if that process is killed.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freeze } from './freeze';

export const kParleyd =
  process.env['PARLEYD'] ?? fileURLToPath(new URL('../../build/release/parleyd', import.meta.url));

// The path of a library that makes password hashing cheap in a node
// (tests/support/cheap_password_preload.cc). If the library has not been built, the tests still pass, but
// take longer.
const kCheapPasswordLibrary = resolve(kParleyd, '../tests/libparley_cheap_password_preload.so');

// Each address has the form host:port.
export interface NodeSettings {
  readonly id: number; // Nodes are numbered from 1.
  readonly folder: string; // The node's working directory, which receives its data folder and its log.
  readonly client: string;
  readonly http: string;
  readonly peers: readonly string[]; // The peer addresses of all nodes including this one, in id order.
  readonly extraFlags?: readonly string[];
}

export class NodeProcess {
  readonly dataFolder: string;
  readonly logFile: string;
  #child: ChildProcess | undefined; // Undefined unless the process is running.
  #isFrozen = false;
  #isStopping = false;

  constructor(readonly settings: NodeSettings) {
    this.dataFolder = join(settings.folder, `node-${String(settings.id)}`);
    this.logFile = `${this.dataFolder}.log`;
  }

  // A frozen process counts as running, but a process that stop() has signalled does not.
  get isRunning(): boolean {
    return this.#child !== undefined && !this.#isStopping;
  }

  get isFrozen(): boolean {
    return this.#isFrozen;
  }

  get endOfLog(): string {
    return existsSync(this.logFile)
      ? readFileSync(this.logFile, 'utf8').split('\n').slice(-30).join('\n')
      : '';
  }

  // Starts the process without waiting until it is ready.
  start(environment: NodeJS.ProcessEnv = {}): void {
    if (!existsSync(kParleyd))
      throw new Error(`${kParleyd} does not exist; run ./dev build, or set PARLEYD to the program's path`);
    const log = openSync(this.logFile, 'a');
    const preload = existsSync(kCheapPasswordLibrary) ? { LD_PRELOAD: kCheapPasswordLibrary } : {};
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', resolve(kParleyd), ...this.#flags()], {
      cwd: this.settings.folder,
      stdio: ['ignore', log, log],
      env: { ...process.env, ...preload, ...environment },
    });
    closeSync(log);
    this.#child = child;
    this.#isFrozen = false;
    this.#isStopping = false;
    child.once('exit', (code, signal) => {
      if (this.#child !== child) return;
      this.#child = undefined;
      this.#isFrozen = false;
      if (this.#isStopping) return;
      console.error(
        `node ${String(this.settings.id)} exited unexpectedly: code ${String(code)}, signal ${String(signal)}\n${this.endOfLog}`,
      );
    });
  }

  // Sends the signal and waits until the process has exited.
  async stop(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    const child = this.#child;
    if (!child) return;
    this.#isStopping = true;
    const exited = once(child, 'exit');
    child.kill(signal);
    this.thaw(); // A frozen process cannot handle SIGTERM.
    await exited;
  }

  // Simulates a hung machine with SIGSTOP, and waits until the process is suspended.
  async freeze(): Promise<void> {
    this.#isFrozen = true;
    await freeze(this.#child);
  }

  thaw(): void {
    if (this.#isFrozen) this.#child?.kill('SIGCONT');
    this.#isFrozen = false;
  }

  #flags(): string[] {
    const { id, client, http, peers, extraFlags = [] } = this.settings;
    const flags = {
      '--id': String(id),
      '--data': this.dataFolder,
      '--client': client,
      '--peer': peers[id - 1]!,
      '--http': http,
      '--cluster': peers.map((peer, index) => `${String(index + 1)}=${peer}`).join(','),
    };
    return [...Object.entries(flags).flat(), ...extraFlags];
  }
}
