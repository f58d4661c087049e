// Fails a test on any console error or uncaught exception. Chromium itself logs every failed request, which a
// page cannot prevent. So these errors from requests to a node are allowed:
// - network errors, if a node was down or the browser was offline during the test;
// - the 4xx statuses that the test expects;
// - 503 and 504, which a busy machine can cause at any time, and which the web app retries.
import type { BrowserContext, ConsoleMessage } from '@playwright/test';

const kNetworkError = /^Failed to load resource: net::ERR_[A-Z_]+$/;
const kUnavailable = /^Failed to load resource: the server responded with a status of 50[34] \(.*\)$/;
const kRefused = /^Failed to load resource: the server responded with a status of (4\d\d) \(.*\)$/;

// Chromium logs this for plain HTTP, where it ignores the header.
const kIgnoredHeaderWarning = /^The Cross-Origin-Opener-Policy header has been ignored/;

// What the watch needs to know about the nodes of a test.
export interface WatchedNodes {
  readonly wasFaulty: boolean; // A node was down or unreachable during the test.
  isOrigin(url: string): boolean; // Whether `url` points to one of the nodes.
}

export class ConsoleWatch {
  private readonly found: string[] = [];
  private readonly networkErrors: string[] = [];
  private readonly refusals = new Set<number>();
  private readonly proxyOrigins = new Set<string>();
  wasOffline = false;

  constructor(private readonly cluster: WatchedNodes) {}

  watch(context: BrowserContext): void {
    context.on('console', (message) => {
      this.onMessage(message);
    });
    context.on('weberror', (error) => {
      this.found.push(`exception: ${String(error.error().stack ?? error.error())}`);
    });
  }

  // Allows responses with this status in the current test.
  expectRefusal(status: 400 | 401 | 403 | 404 | 408 | 409): void {
    this.refusals.add(status);
  }

  // Treats requests to `origin`, a proxy in front of a node, like requests to that node.
  addProxy(origin: string): void {
    this.proxyOrigins.add(origin);
  }

  errors(): string[] {
    const excused = this.cluster.wasFaulty || this.wasOffline;
    return [...this.found, ...(excused ? [] : this.networkErrors)];
  }

  private onMessage(message: ConsoleMessage): void {
    if (message.type() !== 'error' || kIgnoredHeaderWarning.test(message.text())) return;
    const { url } = message.location();
    const line = `console: ${message.text()} (${url})`;
    const toNode = url !== '' && (this.cluster.isOrigin(url) || this.proxyOrigins.has(new URL(url).origin));
    const refused = Number(kRefused.exec(message.text())?.[1] ?? 0);
    if (toNode && (this.refusals.has(refused) || kUnavailable.test(message.text()))) return;
    if (toNode && kNetworkError.test(message.text())) this.networkErrors.push(line);
    else this.found.push(line);
  }
}
