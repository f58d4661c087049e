// So many jobs at once, the others in their turn. Over HTTP/1.1 a browser has six connections to a node, and messages need some.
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
