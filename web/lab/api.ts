// Calls the lab's server. src/lab/page/page_json.cc produces the JSON that this file declares.
import type { Trace } from './trace';

export interface Protocol {
  readonly name: string;
  readonly title: string;
}

export interface Example {
  readonly name: string;
  readonly trace: Trace;
}

export interface Catalog {
  readonly protocols: readonly Protocol[];
  readonly examples: readonly Example[];
  readonly promises: readonly string[];
}

export interface ServerState {
  readonly id: number;
  readonly isRunning: boolean;
  readonly isLeader: boolean;
  readonly messages: readonly string[];
}

export interface RunStep {
  readonly action: string;
  readonly result: string;
  readonly violations: readonly { readonly headline: string; readonly explanation: string }[];
  readonly servers: readonly ServerState[];
  readonly isStopped: boolean; // Whether the simulator stopped the run, as it does if elections never end.
  readonly svg: string;
}

export interface Run {
  readonly protocol: Protocol;
  readonly initialServers: readonly ServerState[];
  readonly steps: readonly RunStep[]; // Ends with the final check, which the trace does not list.
  readonly laneNamesSvg: string;
  readonly legendSvg: string;
}

// The page uploads at most this many bytes of a trace file, and omits the rest. The server never accepts such
// a truncated file, because the server's own size limit is far lower than this one.
const kMaxUpload_bytes = 1 << 20;

// Rejects with an error whose message is meant for the user.
async function request(path: string, body?: BodyInit): Promise<Response> {
  const response = await fetch(path, body === undefined ? {} : { method: 'POST', body }).catch(() => {
    throw new Error('The lab is not answering. Start parley-lab again, and open the address that it prints.');
  });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

export async function fetchCatalog(): Promise<Catalog> {
  return (await (await request('/api/catalog')).json()) as Catalog;
}

export async function fetchRun(trace: Trace, protocol: string): Promise<Run> {
  return (await (await request(`/api/run/${protocol}`, JSON.stringify(trace))).json()) as Run;
}

export async function fetchDiagramFile(trace: Trace, protocol: string): Promise<Blob> {
  return (await request(`/api/diagram/${protocol}`, JSON.stringify(trace))).blob();
}

// Validates the trace, and returns it in the layout of a trace file.
export async function fetchTraceFile(trace: Trace): Promise<Blob> {
  return (await request('/api/trace', JSON.stringify(trace))).blob();
}

export async function parseTraceFile(file: Blob): Promise<Trace> {
  return (await (await request('/api/trace', file.slice(0, kMaxUpload_bytes))).json()) as Trace;
}

export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
