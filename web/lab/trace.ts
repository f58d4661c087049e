// The trace file's format, which src/lab/trace/trace_file.h defines.
export const kUsers = ['alice', 'bob'] as const;
export const kServers = [1, 2, 3] as const;

export type User = (typeof kUsers)[number];
export type TraceNode = User | number;

export type Action =
  | { readonly action: 'send'; readonly user: User; readonly text: string }
  | { readonly action: 'read'; readonly user: User }
  | { readonly action: 'crash' | 'restart'; readonly server: number }
  | { readonly action: 'cut'; readonly side: readonly TraceNode[] }
  | { readonly action: 'heal' };

export type Step = Action & { readonly wait_ms?: number };

export interface Trace {
  readonly protocol: string;
  readonly title?: string;
  readonly description?: string;
  readonly seed?: number;
  readonly steps: readonly Step[];
}

export function nodeName(node: TraceNode): string {
  if (typeof node === 'number') return `Server ${node}`;
  return node === 'alice' ? 'Alice' : 'Bob';
}

export function isDownAfter(steps: readonly Step[], server: number): boolean {
  return steps.findLast((step) => 'server' in step && step.server === server)?.action === 'crash';
}

// Returns a message text that the steps do not use yet. Each send needs a different text, because the lab's
// checkers identify a chat message by its text.
export function unusedText(steps: readonly Step[]): string {
  const used = new Set(steps.flatMap((step) => (step.action === 'send' ? [step.text] : [])));
  let number = used.size + 1;
  while (used.has(`Hello ${number}`)) ++number;
  return `Hello ${number}`;
}
