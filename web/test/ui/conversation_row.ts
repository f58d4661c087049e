import type { ConversationRow } from '../../src/model/contract/app';

// Returns the row of a direct conversation with `peer`.
export const row = (peer: string, unread = 0): ConversationRow => ({
  key: peer,
  peer,
  peerGone: false,
  lastLine: '',
  lastMine: false,
  unread,
  forMe: unread,
  hasDraft: false,
  favorite: false,
  level: 'all',
  queued: 0,
});
