// The unsent text of each conversation. Drafts are saved in localStorage, so they survive reloads and are
// shared between tabs.
import { effect, signal, type Signal } from '@preact/signals';

import type { KeyValueStore } from '../browser/platform';

const storageKeyOf = (account: string): string => `parley.drafts.${account}`;

export function forgetDrafts(keyValue: KeyValueStore, account: string): void {
  keyValue.set(storageKeyOf(account), null);
}

// An account can be named like an inherited property, such as `constructor` or `__proto__`.
const textOf = (all: Record<string, string>, peer: string): string =>
  Object.hasOwn(all, peer) ? (all[peer] ?? '') : '';

export class Drafts {
  private readonly name: string;
  private readonly open = new Map<string, Signal<string>>();
  private readonly stop: () => void;

  constructor(
    private readonly keyValue: KeyValueStore,
    account: string,
  ) {
    this.name = storageKeyOf(account);
    this.stop = keyValue.onChange((name) => {
      if (name !== this.name) return;
      const all = this.#all();
      for (const [peer, draft] of this.open) draft.value = textOf(all, peer);
    });
  }

  of(peer: string): Signal<string> {
    const draft = this.open.get(peer) ?? signal(textOf(this.#all(), peer));
    if (!this.open.has(peer)) {
      this.open.set(peer, draft);
      effect(() => {
        this.#save(peer, draft.value);
      });
    }
    return draft;
  }

  close(): void {
    this.stop();
  }

  #save(peer: string, text: string): void {
    const all = this.#all();
    if (textOf(all, peer) === text) return;
    const others = Object.entries(all).filter(([name]) => name !== peer);
    const remaining = text === '' ? others : [...others, [peer, text] as const];
    this.keyValue.set(
      this.name,
      remaining.length === 0 ? null : JSON.stringify(Object.fromEntries(remaining)),
    );
  }

  #all(): Record<string, string> {
    try {
      return JSON.parse(this.keyValue.get(this.name) ?? '{}') as Record<string, string>;
    } catch {
      return {};
    }
  }
}
