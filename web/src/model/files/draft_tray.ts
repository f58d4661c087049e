// The files attached to one draft. They are checked and prepared while the user types. They are held only in
// memory, so they are lost when the tab closes.
import { signal } from '@preact/signals';

import { pause } from '../../api/failover_caller';
import { kMaxInMemory_bytes, sizeLabel } from '../common/file_types';
import type { Outcome } from '../contract/common';
import type { FileLimits, GpsStatus, StagedFile, Tray } from '../contract/files';
import type { Attachment } from '../storage/store';
import { eraseLocation } from './gps_removal';
import { isAnimation } from './picture_content';
import { previewOf, type Scaled } from './picture_scaling';

const kMaxFiles = 10;
const kMaxName_bytes = 255;
// How long to wait for the cluster's limits on files. If they take longer to load, the file is accepted here
// and the cluster checks it later.
const kWaitForLimits_ms = 2_000;

interface Prepared {
  readonly location?: GpsStatus;
  readonly withoutLocation?: Blob;
  readonly scaled?: Scaled | undefined;
  readonly isAnimated?: boolean;
}

type Item = StagedFile & Prepared;

async function prepare(file: File): Promise<Prepared> {
  await file.slice(0, 1).arrayBuffer(); // Throws for a folder, which looks like a file until it is read.
  // Some systems report no media type for HEIC, HEIF and DNG files.
  const isPhoto = /^image\/(?!svg)/u.test(file.type) || /\.(hei[cf]|dng)$/iu.test(file.name);
  if (!isPhoto || file.size > kMaxInMemory_bytes)
    return { location: isPhoto || file.type.startsWith('video/') ? 'unknown' : 'none' };
  const bytes = new Uint8Array(await file.arrayBuffer());
  const location = eraseLocation(bytes);
  return {
    location,
    ...(location !== 'none' && { withoutLocation: new Blob([bytes]) }),
    scaled: await previewOf(file),
    isAnimated: isAnimation(bytes),
  };
}

// Shortens a file name to kMaxName_bytes by removing characters from its end. If the name has an extension of
// 1 to 8 ASCII letters, digits or underscores, the characters before that extension are removed instead.
// A name that is valid on the user's machine can be too long, because Windows and macOS limit names in
// characters, but a node limits them in bytes.
function shortenName(name: string): string {
  return new Blob([name]).size > kMaxName_bytes
    ? shortenName(name.replace(/.(?=(\.\w{1,8})?$)/su, ''))
    : name;
}

function attachmentOf(
  { file, location, withoutLocation = file, scaled, isAnimated }: Item,
  keepsLocation: boolean,
): Attachment {
  // An animated WebP, PNG or AVIF file gets no preview, because a JPEG preview would not move. The views then
  // show the file itself, if it is small enough for showsInline().
  const preview = isAnimated ? undefined : scaled?.jpeg;
  return {
    facts: {
      name: shortenName(file.name),
      mediaType: file.type,
      sizeBytes: file.size,
      width: scaled?.width ?? 0,
      height: scaled?.height ?? 0,
      previewBytes: preview?.size ?? 0,
    },
    data: keepsLocation && location === 'found' ? file : withoutLocation,
    preview,
  };
}

function rejectionReason({ size, type }: File, limits: Outcome<FileLimits> | undefined): string | undefined {
  if (size === 0) return type === '' ? 'is empty or is a folder.' : 'is empty.';
  if (limits?.ok && size > limits.value.fileBytes)
    return `is too large (${sizeLabel(size)}). The limit is ${sizeLabel(limits.value.fileBytes)}.`;
  return undefined;
}

export class DraftTray implements Tray {
  readonly items = signal<readonly Item[]>([]);
  readonly problems = signal<readonly string[]>([]);
  readonly keepsLocation = signal(false);
  // The end of the chain of promises that prepare the files. Files are prepared one at a time, because ten
  // decoded photos would exceed a phone's memory.
  #prepared = Promise.resolve();
  readonly #limits: () => Promise<Outcome<FileLimits>>;

  constructor(limits: () => Promise<Outcome<FileLimits>>) {
    this.#limits = limits;
  }

  get files(): File[] {
    return this.items
      .peek()
      .filter(({ isSubmitting }) => !isSubmitting)
      .map(({ file }) => file);
  }

  add(files: readonly File[]): void {
    const accepted = files.slice(0, Math.max(0, kMaxFiles - this.files.length));
    const limits = Promise.race([this.#limits(), pause(kWaitForLimits_ms).then(() => undefined)]);
    this.problems.value =
      accepted.length < files.length
        ? [`You can attach up to ${kMaxFiles} files per message. Skipped ${files.length - accepted.length}.`]
        : [];
    this.items.value = [...this.items.peek(), ...accepted.map((file) => ({ file }))];
    for (const file of accepted)
      this.#prepared = this.#prepared.then(async () => this.#checkAndPrepare(file, await limits));
  }

  remove(file: File): void {
    const url = this.items.peek().find((item) => item.file === file)?.previewUrl;
    if (url !== undefined) URL.revokeObjectURL(url);
    this.items.value = this.items.peek().filter((item) => item.file !== file);
    if (this.files.length === 0) this.keepsLocation.value = false;
  }

  // Waits until all files have been checked, passes them to `save`, and removes them from the tray. If a file
  // fails its check, returns false without calling `save`. The other files then stay in the tray, and
  // `problems` holds the reason.
  async submit(save: (attachments: readonly Attachment[]) => Promise<void>): Promise<boolean> {
    const { files } = this;
    const keepsLocation = this.keepsLocation.peek();
    this.problems.value = [];
    this.#change(files, () => ({ isSubmitting: true }));
    await this.#prepared;
    const items = this.items.peek().filter(({ file }) => files.includes(file));
    try {
      if (items.length < files.length) return false;
      await save(items.map((item) => attachmentOf(item, keepsLocation)));
      for (const file of files) this.remove(file);
      return true;
    } finally {
      this.#change(files, () => ({ isSubmitting: false }));
    }
  }

  async #checkAndPrepare(file: File, limits: Outcome<FileLimits> | undefined): Promise<void> {
    const result =
      rejectionReason(file, limits) ??
      (await prepare(file).catch(() => "is a folder or can't be read. To send a folder, zip it first."));
    if (typeof result === 'string') {
      this.remove(file);
      this.problems.value = [...this.problems.peek(), `“\u2068${file.name}\u2069” ${result}`];
    } else {
      this.#change([file], () => ({
        ...result,
        previewUrl: result.scaled && URL.createObjectURL(result.scaled.jpeg),
      }));
    }
  }

  #change(files: readonly File[], more: () => Partial<Item>): void {
    this.items.value = this.items
      .peek()
      .map((item) => (files.includes(item.file) ? { ...item, ...more() } : item));
  }
}
