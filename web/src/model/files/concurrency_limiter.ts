// Limits how many jobs run at once, and queues the rest in order. Over HTTP/1.1, a browser opens at most six
// connections to a node, and file transfers must leave some for messages.
export class Slots {
  private busy = 0;
  private readonly waiting: (() => void)[] = [];

  constructor(public width: number) {}

  async run<T>(job: () => Promise<T>): Promise<T> {
    await new Promise<void>((begin) => {
      this.waiting.push(begin);
      this.admit();
    });
    try {
      return await job();
    } finally {
      this.busy -= 1;
      this.admit();
    }
  }

  private admit(): void {
    for (; this.busy < this.width && this.waiting.length > 0; ++this.busy) this.waiting.shift()?.();
  }
}
