// The views' contract for pictures and files.
import type { ReadonlySignal, Signal } from '@preact/signals';

import type { Listed, Outcome } from '../contract';

// All but the size is as its sender says.
export interface FileFacts {
  readonly name: string;
  readonly mediaType: string;
  readonly sizeBytes: number;
  readonly width: number; // 0: not known
  readonly height: number;
  readonly previewBytes: number;
}

export interface ShownFile extends FileFacts {
  readonly id: bigint; // 0 while it waits
  readonly gone?: boolean;
  readonly waits?: { readonly key: string; readonly index: number }; // its place in the outbox
}

export interface SharedFile extends ShownFile {
  readonly messageId: bigint;
  readonly sender: string;
  readonly at: Date | undefined;
}

// Whether a file says where it was made. found: it does, and that can be taken out. unknown: it may, and that cannot.
export type Location = 'none' | 'found' | 'unknown';

export interface Staged {
  readonly file: File;
  readonly previewUrl?: string | undefined;
  readonly location?: Location;
  readonly isLeaving?: boolean; // on its way into the outbox
}

// What is attached to a draft.
export interface Tray {
  readonly items: ReadonlySignal<readonly Staged[]>;
  readonly problems: Signal<readonly string[]>;
  readonly keepsLocation: Signal<boolean>;
  add(files: readonly File[]): void;
  remove(file: File): void;
}

export interface FileLimits {
  readonly fileBytes: bigint;
  readonly accountBytes: bigint;
  readonly clusterBytes: bigint;
}

export interface Space extends FileLimits {
  readonly accountUsedBytes: bigint;
  readonly clusterUsedBytes: bigint;
}

// An id alone: the picture of a person or a room.
export type PictureSource = bigint | { readonly file: ShownFile; readonly isPreview: boolean };

export interface Files {
  // `show` gets a blob: URL, or null where there will be none. It is good until the result is called.
  picture(source: PictureSource, show: (url: string | null) => void): () => void;
  isGone(file: ShownFile): boolean; // reads a signal
  sentBytes(messageKey: string): number; // reads a signal
  hasStaged(): boolean; // some draft has files, which go with this tab
  address(id: bigint): Promise<Outcome<string>>; // at a node that has just answered
  knownAddress(id: bigint): string | undefined; // from an earlier `address`, at the current node, until it expires; reads a signal
  shared(conversationId: bigint, page: string): Promise<Outcome<Listed<SharedFile>>>;
  uploads(page: string): Promise<Outcome<Listed<ShownFile>>>;
  remove(id: bigint): Promise<Outcome>;
  space(): Promise<Outcome<Space>>;
  setLimits(limits: Partial<FileLimits>): Promise<Outcome>;
  setPicture(picture: Blob | null, roomId?: bigint): Promise<Outcome>; // of no room: one's own
}
