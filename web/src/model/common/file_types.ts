// Helpers that depend only on a file's name, type and size.
import type { File } from '../../gen/parley/v1/api_pb';
import type { FileMetadata, ShownFile } from '../contract/files';

export const kChunk_bytes = 262_144;
// The largest picture that the web app loads into memory. The app loads a picture to show it, and before an
// upload to create a preview and remove location data. A limit is needed because a picture must be decoded in
// one piece.
export const kMaxInMemory_bytes = 64_000_000;
const kMaxInline_bytes = 10_000_000;

// Whether the media type is a raster image, which cannot contain scripts. Only such an image may be shown
// through a blob: URL, because that URL has the web app's origin, and a script in the file would run with the
// app's rights.
export const isRaster = (mediaType: string): boolean =>
  /^image\/(png|jpeg|gif|webp|avif|bmp)$/u.test(mediaType);

export const showsInline = (file: FileMetadata): boolean =>
  file.previewBytes > 0 || (isRaster(file.mediaType) && file.sizeBytes <= kMaxInline_bytes);

// Whether the file opens in a browser tab. CSV and TSV files are downloaded instead, because a spreadsheet
// program shows them better and detects their encoding.
export const opensInTab = ({ mediaType }: FileMetadata): boolean =>
  isRaster(mediaType) ||
  /^(audio\/|video\/|text\/(?!html|xml|csv|tab-separated)|application\/(ogg|pdf)$)/u.test(mediaType);

// Returns the text that stands in for a message that has only files.
export const namesOf = (files: readonly FileMetadata[] = []): string =>
  files.map(({ name }) => name).join(', ');

export const totalBytes = (files: readonly FileMetadata[]): number =>
  files.reduce((sum, file) => sum + file.sizeBytes, 0);

export const shownFile = (file: File): ShownFile => ({ ...file, sizeBytes: Number(file.sizeBytes) });

export function sizeLabel(bytes: number | bigint): string {
  const rounded = Number(Number(bytes).toPrecision(3));
  const power = Math.min(Math.floor((String(rounded).length - 1) / 3), 4);
  return `${rounded / 1000 ** power} ${[rounded === 1 ? 'byte' : 'bytes', 'KB', 'MB', 'GB', 'TB'][power] ?? ''}`;
}
