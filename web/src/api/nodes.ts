// Tracks the known nodes and chooses which one to call next. A node is identified by the address of its web
// app: an origin, plus a path if a proxy serves the app under a path such as /chat. The node that served the
// web app is preferred at first, and later the node that last responded successfully. A node that failed is
// avoided for a growing backoff period.
const kFirstBackoff_ms = 1_000;
const kMaxBackoff_ms = 15_000;
const kRecentResponse_ms = 5_000;

interface Health {
  failures: number; // Consecutive failures.
  backoffUntil_ms: number;
  respondedAt_ms?: number; // The time of the last successful response. A failure clears it.
}

const withoutSlash = (url: URL): string => (url.origin + url.pathname).replace(/\/+$/u, '');

// Returns the web app's base address, given the URL of its document. A base address looks like
// 'https://example.org' or 'https://example.org/chat'.
export function appAddress(document: string): string {
  return withoutSlash(new URL('.', document));
}

const isThisMachine = (url: URL): boolean => /^(localhost|\[::1\]|127\..*)$/u.test(url.hostname);

// Returns a key that is the same for localhost, [::1] and 127.0.0.1, so that they count as one node.
function nodeKey(origin: string): string {
  const url = new URL(origin);
  const host = ['localhost', '[::1]'].includes(url.hostname) ? '127.0.0.1' : url.hostname;
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  return `${host}:${port}${url.pathname}`;
}

export class Nodes {
  // Keyed by origin. The node that served the web app comes first.
  private readonly health = new Map<string, Health>();
  private preferred: string;

  constructor(
    private readonly servingNode: string,
    known: readonly string[] = [],
    private readonly now: () => number = Date.now,
  ) {
    this.preferred = servingNode;
    this.health.set(servingNode, { failures: 0, backoffUntil_ms: 0 });
    this.#addOrigins(known);
  }

  // Replaces the known nodes with `addresses` from GetStatus, each HOST:PORT or a URL. The node that served
  // the web app is always kept. Does nothing if none of the addresses is usable.
  update(addresses: readonly string[]): void {
    const servingNode = new URL(this.servingNode);
    const origins = addresses
      .filter((address) => address !== '')
      .map((address) => new URL(address.includes('://') ? address : `${servingNode.protocol}//${address}`))
      // A node behind a proxy may announce 127.0.0.1, which a remote browser would take for its own machine.
      .filter((url) => isThisMachine(servingNode) || !isThisMachine(url))
      .map(withoutSlash);
    if (origins.length === 0) return;
    const announced = new Set(origins.map(nodeKey).concat(nodeKey(this.servingNode)));
    for (const origin of [...this.health.keys()]) {
      if (!announced.has(nodeKey(origin))) this.health.delete(origin);
    }
    this.#addOrigins(origins);
  }

  origins(): readonly string[] {
    return [...this.health.keys()];
  }

  get count(): number {
    return this.health.size;
  }

  // Returns the node to call next. Returns a node in `tried` only if all nodes are in it.
  pick(tried: ReadonlySet<string> = new Set()): string {
    const now = this.now();
    const order = [this.preferred, ...this.health.keys()].filter((origin) => this.health.has(origin));
    const untried = order.filter((origin) => !tried.has(origin));
    const candidates = untried.length > 0 ? untried : order;
    const available = candidates.find((origin) => (this.health.get(origin)?.backoffUntil_ms ?? 0) <= now);
    if (available !== undefined) return available;
    // All candidates are backing off, so choose the one whose backoff ends first.
    const backoffEnd = (origin: string): number => this.health.get(origin)?.backoffUntil_ms ?? 0;
    return [...candidates].sort((a, b) => backoffEnd(a) - backoffEnd(b))[0] ?? this.servingNode;
  }

  succeeded(origin: string): void {
    if (!this.health.has(origin)) return;
    this.health.set(origin, { failures: 0, backoffUntil_ms: 0, respondedAt_ms: this.now() });
    this.preferred = origin;
  }

  // Whether the node that would be called next has responded successfully in the last few seconds.
  get hasRespondedRecently(): boolean {
    return this.now() - (this.health.get(this.pick())?.respondedAt_ms ?? -Infinity) < kRecentResponse_ms;
  }

  failed(origin: string): void {
    const health = this.health.get(origin);
    if (!health) return;
    health.failures += 1;
    delete health.respondedAt_ms;
    health.backoffUntil_ms =
      this.now() + Math.min(kFirstBackoff_ms * 2 ** (health.failures - 1), kMaxBackoff_ms);
  }

  // Clears all failures. Called when the browser is back online.
  clearFailures(): void {
    for (const origin of this.health.keys()) this.health.set(origin, { failures: 0, backoffUntil_ms: 0 });
  }

  #addOrigins(origins: readonly string[]): void {
    const keys = new Set([...this.health.keys()].map(nodeKey));
    for (const origin of origins) {
      if (keys.has(nodeKey(origin))) continue;
      keys.add(nodeKey(origin));
      this.health.set(origin, { failures: 0, backoffUntil_ms: 0 });
    }
  }
}
