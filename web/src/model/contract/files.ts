// The interface through which the views use files and pictures.
import type { ReadonlySignal, Signal } from '@preact/signals';

import type { ListPage, LiveHit, Outcome } from './common';

// A file's metadata. Only the sizes in bytes are verified. The other fields are whatever the sender claimed.
export interface FileMetadata {
  readonly name: string;
  readonly mediaType: string;
  readonly sizeBytes: number;
  readonly width: number; // Zero if unknown.
  readonly height: number;
  readonly previewBytes: number;
}

export interface ShownFile extends FileMetadata {
  readonly id: bigint; // Zero in the outbox, and until the event of the sent message arrives.
  readonly gone?: boolean;
  // While the file is in the outbox: the key of its entry, and its index among the entry's files.
  readonly outboxRef?: { readonly key: string; readonly index: number };
}

export interface SharedFile extends ShownFile {
  readonly messageId: bigint;
  readonly sender: string;
  readonly at: Date | undefined;
}

// Whether a file contains a GPS location. 'found' means that it has one, which can be removed. 'unknown'
// means that it may have one, which cannot be removed.
export type GpsStatus = 'none' | 'found' | 'unknown';

export interface StagedFile {
  readonly file: File;
  readonly previewUrl?: string | undefined;
  readonly location?: GpsStatus;
  readonly isSubmitting?: boolean; // True while the file is being moved into the outbox.
}

// The files attached to a draft.
export interface Tray {
  readonly items: ReadonlySignal<readonly StagedFile[]>;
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

export interface StorageUsage extends FileLimits {
  readonly accountUsedBytes: bigint;
  readonly clusterUsedBytes: bigint;
}

// A picture to load: either the file id of a user's or room's avatar, or a file in a message.
export type PictureSource = bigint | { readonly file: ShownFile; readonly isPreview: boolean };

export interface Files {
  // Loads a picture and calls `show` with an object URL for it, or with null if the picture cannot be loaded.
  // The URL stays valid until the returned function is called.
  picture(source: PictureSource, show: (url: string | null) => void): () => void;
  // Whether `file.gone` is set, or this tab has found the file to be deleted. Reactive: reads a signal.
  isGone(file: ShownFile): boolean;
  // How many bytes of an unsent message's files have been uploaded. Reactive: reads a signal.
  sentBytes(messageKey: string): number;
  hasStaged(): boolean; // Whether any draft has attached files, which would be lost if the tab closed.
  // Requests a download URL. It points to the node that has just responded, so that the download is unlikely to
  // go to a failed node.
  fetchUrl(id: bigint): Promise<Outcome<string>>;
  // Returns the URL from an earlier `fetchUrl` call, with its origin changed to that of the current node.
  // Returns undefined if there is no such URL, or if it has expired or belongs to an earlier session.
  // Reactive: reads a signal.
  cachedUrl(id: bigint): string | undefined;
  listShared(conversationId: bigint, page: string): Promise<Outcome<ListPage<LiveHit<SharedFile>>>>;
  listUploads(page: string): Promise<Outcome<ListPage<ShownFile>>>;
  remove(id: bigint): Promise<Outcome>;
  storageUsage(): Promise<Outcome<StorageUsage>>;
  // Without `roomId`, sets the user's own picture.
  setPicture(picture: Blob | null, roomId?: bigint): Promise<Outcome>;
}
