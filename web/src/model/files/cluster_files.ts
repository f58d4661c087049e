// Implements the `Files` interface with calls to the cluster.
import { signal } from '@preact/signals';
import type { DescMessage, DescMethodUnary, MessageInitShape } from '@bufbuild/protobuf';

import type { FailoverCaller, CallOptions } from '../../api/failover_caller';
import { CallError } from '../../api/errors';
import { FileService, type Message } from '../../gen/parley/v1/api_pb';
import { dateOf, positionAsOf, type ClusterReader } from '../common/cluster_reader';
import { isRaster, kChunk_bytes, kMaxInMemory_bytes, shownFile } from '../common/file_types';
import { renameKeys } from '../common/names';
import { toOutcome, toEmptyOutcome } from '../common/outcomes';
import type { TextChanges } from '../common/text_changes';
import type { LiveHit, Outcome } from '../contract/common';
import type { Files, PictureSource, SharedFile, ShownFile } from '../contract/files';
import type { Store } from '../storage/store';
import { kChunkTimeouts } from './chunk_uploader';
import { ConcurrencyLimiter } from './concurrency_limiter';
import { DraftTray } from './draft_tray';
import { PictureCache } from './picture_cache';
import { avatarOf } from './picture_scaling';

const kPageSize = 30;
const kMaxConcurrentReads = 2;
// How long a fetched download link is reused. This is half of a download ticket's one-hour lifetime. The
// other half is left for playing or resuming the file.
const kLinkLifetime_ms = 30 * 60_000;
const kJpeg = 'image/jpeg';
const methods = FileService.method;

const isNotFound = (error: unknown): error is CallError =>
  error instanceof CallError && error.reason === 'FILE_NOT_FOUND';

interface DownloadLink {
  readonly path: string; // The download URL's path. It includes a download ticket, which every node accepts.
  // The token of the session that fetched the link. The ticket is valid only as long as that session.
  readonly token: string | undefined;
  readonly expires_ms: number;
}

export class ClusterFiles implements Files {
  readonly #links = signal<ReadonlyMap<bigint, DownloadLink>>(new Map());
  // The files that this tab knows to be deleted, from the response to one of its own calls. A message that
  // was loaded earlier might still list such a file without `gone` set.
  readonly #gone = signal<ReadonlySet<bigint>>(new Set());
  readonly #cache = new PictureCache();
  readonly #reads = new ConcurrencyLimiter(kMaxConcurrentReads);
  readonly #trays = new Map<string, DraftTray>();
  readonly #caller: FailoverCaller;
  readonly #reader: ClusterReader;
  readonly #store: Store;
  readonly #textChanges: TextChanges;

  constructor(
    caller: FailoverCaller,
    reader: ClusterReader,
    store: Store,
    textChanges: TextChanges,
    readonly sentBytes: Files['sentBytes'],
  ) {
    this.#caller = caller;
    this.#reader = reader;
    this.#store = store;
    this.#textChanges = textChanges;
  }

  close(): void {
    this.#cache.close();
    for (const tray of this.#trays.values()) for (const { file } of tray.items.peek()) tray.remove(file);
  }

  trayOf(draftName: string): DraftTray {
    const tray = this.#trays.get(draftName) ?? new DraftTray(() => this.storageUsage());
    this.#trays.set(draftName, tray);
    return tray;
  }

  onRenamed(oldName: string, newName: string): void {
    renameKeys(this.#trays, oldName, newName);
  }

  hasStaged(): boolean {
    return [...this.#trays.values()].some(({ items }) => items.peek().length > 0);
  }

  picture(source: PictureSource, show: (url: string | null) => void): () => void {
    // Labelling every avatar as JPEG is harmless, because browsers detect raster formats from the content.
    if (typeof source === 'bigint')
      return this.#cache.use(
        String(source),
        async (stop) => new Blob([await this.#readChunk(source, 0, false, stop)], { type: kJpeg }),
        show,
      );
    const { file, isPreview } = source;
    return this.#cache.use(
      [file.id, file.outboxRef?.key, file.outboxRef?.index, isPreview].join(),
      (stop) => this.#readPicture(file, isPreview, stop),
      show,
    );
  }

  isGone({ id, gone }: ShownFile): boolean {
    return gone === true || this.#gone.value.has(id);
  }

  fetchUrl(fileId: bigint) {
    const { token } = this.#caller;
    const expires_ms = Date.now() + kLinkLifetime_ms;
    return toOutcome(this.#read(methods.getFile, { fileId, roomPreview: true }), ({ path }) => {
      const unexpired = [...this.#links.peek()].filter(([, link]) => link.expires_ms > Date.now());
      this.#links.value = new Map(unexpired).set(fileId, { path, token, expires_ms });
      return `${this.#caller.nodes.pick()}/${path}`;
    });
  }

  cachedUrl(fileId: bigint): string | undefined {
    const link = this.#links.value.get(fileId);
    return link && link.expires_ms > Date.now() && link.token === this.#caller.token
      ? `${this.#caller.nodes.pick()}/${link.path}`
      : undefined;
  }

  listShared(conversationId: bigint, pageToken: string) {
    return toOutcome(
      this.#reader.read(methods.listFiles, (stale) => ({
        conversationId,
        pageSize: kPageSize,
        pageToken,
        stale,
      })),
      (response) => ({
        items: response.messages.flatMap((copy) => this.#sharedFilesOf(copy, positionAsOf(response.asOf))),
        next: response.nextPageToken,
      }),
    );
  }

  listUploads(pageToken: string) {
    return toOutcome(
      this.#reader.read(methods.listUploads, (stale) => ({ pageSize: kPageSize, pageToken, stale })),
      (response) => ({ items: response.files.map(shownFile), next: response.nextPageToken }),
    );
  }

  remove(fileId: bigint): Promise<Outcome> {
    return toEmptyOutcome(
      this.#trackDeletion(
        fileId,
        this.#caller.write(methods.deleteFile, (requestId) => ({ fileId, requestId })),
      ).then(() => this.#markDeleted(fileId)),
    );
  }

  storageUsage() {
    return toOutcome(
      this.#reader.read(methods.getFileLimits, (stale) => ({ stale })),
      (response) => response,
    );
  }

  async setPicture(picture: Blob | null, roomId = 0n): Promise<Outcome> {
    const set = (fileId: bigint) =>
      this.#caller.write(methods.setPicture, (requestId) => ({ roomId, fileId, requestId }));
    if (!picture) return toEmptyOutcome(set(0n));
    const avatar = await avatarOf(picture);
    if (!avatar)
      return {
        ok: false,
        unknown: false,
        reason: 'NOT_A_PICTURE',
        message: "This image format isn't supported. Try a JPEG or PNG.",
      };
    return toEmptyOutcome(
      this.#writeAvatar(roomId ? 'Room picture.jpg' : 'Profile picture.jpg', avatar.jpeg).then(set),
    );
  }

  // Returns a list entry for each file of a message. An entry holds undefined once its file or the message is deleted.
  #sharedFilesOf(copy: Message, readAt: bigint): LiveHit<SharedFile>[] {
    const { id: messageId, sender, sentAt, details } = copy;
    return (details?.files ?? []).map(({ id }) =>
      this.#textChanges.live(() => {
        const files = this.#textChanges.message(copy, readAt)?.details?.files;
        const file = files?.find((each) => each.id === id && !each.gone);
        return file && { ...shownFile(file), messageId, sender, at: dateOf(sentAt) };
      }),
    );
  }

  async #writeAvatar(name: string, jpeg: Blob): Promise<bigint> {
    const { fileId } = await this.#caller.write(methods.createFile, (requestId) => ({
      name,
      mediaType: kJpeg,
      sizeBytes: BigInt(jpeg.size),
      requestId,
    }));
    await this.#caller.read(
      methods.writeFile,
      { fileId, data: new Uint8Array(await jpeg.arrayBuffer()) },
      kChunkTimeouts,
    );
    return fileId;
  }

  async #readPicture(
    { id, outboxRef, mediaType, sizeBytes, previewBytes }: ShownFile,
    isPreview: boolean,
    stop: AbortSignal,
  ): Promise<Blob> {
    const [type, size] = isPreview ? [kJpeg, previewBytes] : [mediaType, sizeBytes];
    if (!isRaster(type) || size > kMaxInMemory_bytes)
      throw new Error('the file cannot be shown as a picture');
    const parts: BlobPart[] = [];
    if (outboxRef)
      parts.push(
        (await this.#store.attachments(outboxRef.key))[outboxRef.index]?.[isPreview ? 'preview' : 'data'] ??
          '',
      );
    else
      for (let at = 0; at < size; at += kChunk_bytes)
        parts.push(await this.#readChunk(id, at, isPreview, stop));
    return new Blob(parts, { type });
  }

  #readChunk(fileId: bigint, at: number, preview: boolean, stop: AbortSignal): Promise<BlobPart> {
    return this.#reads.run(async () => {
      stop.throwIfAborted();
      return (
        await this.#read(
          methods.readFile,
          { fileId, offsetBytes: BigInt(at), preview, roomPreview: true },
          kChunkTimeouts,
        )
      ).data as BlobPart;
    });
  }

  #read<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I> & { fileId: bigint },
    options?: CallOptions,
  ) {
    let isStale = false;
    const reading = this.#reader.read(method, (stale) => ({ ...request, stale: (isStale = stale) }), options);
    return this.#trackDeletion(
      request.fileId,
      reading.catch((error: unknown) => {
        // A stale read may come from a node that has not yet applied the file's creation, so "not found" does
        // not prove that the file was deleted.
        throw isStale && isNotFound(error)
          ? new CallError('unavailable', 'NO_LEADER', error.message, error.attempt)
          : error;
      }),
    );
  }

  #trackDeletion<T>(fileId: bigint, call: Promise<T>): Promise<T> {
    return call.catch((error: unknown) => {
      if (isNotFound(error)) this.#markDeleted(fileId);
      throw error;
    });
  }

  #markDeleted(fileId: bigint): void {
    this.#gone.value = new Set(this.#gone.peek()).add(fileId);
  }
}
