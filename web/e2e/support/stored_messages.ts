// Checks which messages the cluster has stored, whatever the page shows.
import { expect } from '@playwright/test';

import type { Api } from './api';

// Expects the conversation of `person` with `peer` to consist of exactly these messages, in this order.
export async function expectStoredMessages(person: Api, peer: Api, bodies: readonly string[]): Promise<void> {
  const stored = await person.conversation(peer.name);
  expect(stored.map((message) => message.body)).toEqual(bodies);
}
