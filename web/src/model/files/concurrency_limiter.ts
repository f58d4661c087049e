// Limits how many jobs run at once, and queues the rest in order. The jobs are file transfers. Over HTTP/1.1,
// a browser opens at most six connections to a node, and the transfers must leave some of those connections
// free for messages.
export class ConcurrencyLimiter {
  #running = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(public limit: number) {}

  async run<T>(job: () => Promise<T>): Promise<T> {
    await new Promise<void>((begin) => {
      this.#waiting.push(begin);
      this.#startWaitingJobs();
    });
    try {
      return await job();
    } finally {
      this.#running -= 1;
      this.#startWaitingJobs();
    }
  }

  #startWaitingJobs(): void {
    for (; this.#running < this.limit && this.#waiting.length > 0; ++this.#running) this.#waiting.shift()?.();
  }
}
