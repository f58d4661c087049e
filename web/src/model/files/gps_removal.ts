// Removes the GPS location from a picture. The coordinates are overwritten in place, so the pixels, the
// orientation and all offsets stay the same. EXIF and XMP blocks are found by their signatures, without
// parsing the container. That works for JPEG, PNG, WebP, HEIC, AVIF and TIFF, and also for the extra pictures
// and the short video that phones append to a photo.
import type { GpsStatus } from '../contract/files';

const kTiffHeader = /II\*\0|MM\0\*/gu;
const kGpsDirectory = 0x8825;
// The EXIF tags for the latitude and longitude of the camera and of its subject.
const kCoordinates = [2, 4, 20, 22];
const kEntry_bytes = 12;
const kValue_bytes = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8]; // Indexed by TIFF field type.
const kMaxValue_bytes = 1_024;

const kXmpName = String.raw`[\w-]{1,20}:(?:GPS\w*|Latitude|Longitude)`;
const kXmpProperty = new RegExp(
  String.raw`\s${kXmpName}\s*=\s*(["'])[^\0<]*?\1|<(${kXmpName})(?:\s[^\0<>]*)?>[^\0<]*</\2>`,
  'gi',
);
const kVideoLocation = /©xyz[^]{4}[+-][\d.+-]{8,}/gu;
// Matches the two kinds of PNG text chunks that are erased completely. The first kind holds one GPS tag, such
// as exif:GPSLatitude, which ImageMagick has copied there. The second kind holds compressed or hex-encoded
// metadata, in which this file's code cannot search for coordinates.
const kPngText =
  /^(?:(?:tEX|zTX|iTX)t(?:\w+:GPS\w*itude|Raw profile type (?:exif|APP1|xmp))|zTXtXML:com\.adobe\.xmp|iTXtXML:com\.adobe\.xmp\0[^\0])/u;
const kCompressedMetadata = /brob(?:Exif|xml )/u; // A compressed metadata box in JPEG XL.

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

function eraseExifLocation(tiff: Uint8Array): GpsStatus {
  const view = viewOf(tiff);
  const isLittleEndian = tiff[0] === 0x49;
  const short = (at: number): number => (at + 2 <= tiff.length ? view.getUint16(at, isLittleEndian) : NaN);
  const long = (at: number): number => (at + 4 <= tiff.length ? view.getUint32(at, isLittleEndian) : NaN);
  const entriesAt = (at: number): number[] =>
    Array.from({ length: short(at) }, (_, index) => at + 2 + index * kEntry_bytes);

  const pointer = entriesAt(long(4)).find((at) => short(at) === kGpsDirectory && long(at + 4) === 1);
  if (pointer === undefined) return 'none';
  const directory = long(pointer + 8);
  const values = entriesAt(directory).map((at) => {
    const size = (kValue_bytes[short(at + 2)] ?? NaN) * long(at + 4);
    const start = size > 4 ? long(at + 8) : at + 8;
    return { tag: short(at), size, bytes: tiff.subarray(start, start + size) };
  });
  // A value that is out of bounds or too large means that the GPS directory (EXIF's table of GPS tags) is
  // damaged. Leave the whole directory unchanged, because overwriting its values could destroy image data.
  if (values.some(({ size, bytes }) => size !== bytes.length || size > kMaxValue_bytes)) return 'unknown';
  if (!values.some(({ tag, bytes }) => kCoordinates.includes(tag) && bytes.some(Boolean))) return 'none';
  for (const { bytes } of values) bytes.fill(0);
  tiff.fill(0, directory, directory + 2 + values.length * kEntry_bytes);
  return 'found';
}

function crc32(bytes: Uint8Array): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; ++bit) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc;
}

// Erases the PNG text chunks that may hold a location. Also recomputes the checksum of every chunk except the image
// data, because eraseLocation() may already have overwritten EXIF or XMP data in those chunks.
function erasePngTexts(png: Uint8Array, text: string): GpsStatus {
  const view = viewOf(png);
  let location: GpsStatus = 'none';
  for (let at = 8; at + 12 <= png.length;) {
    const end = at + 8 + view.getUint32(at);
    if (kPngText.test(text.slice(at + 4, end))) {
      // Clear the chunk, and give it a made-up type that decoders skip.
      png.fill(0, at + 4, end).set(new TextEncoder().encode('frEe'), at + 4);
      location = 'found';
    }
    if (end + 4 <= png.length && !text.startsWith('IDAT', at + 4))
      view.setInt32(end, crc32(png.subarray(at + 4, end)));
    at = end + 4;
  }
  return location;
}

export function eraseLocation(bytes: Uint8Array): GpsStatus {
  const text = new TextDecoder('latin1').decode(bytes); // One character per byte, so that indexes match.
  const results = [...text.matchAll(kTiffHeader)].map(({ index }) =>
    eraseExifLocation(bytes.subarray(index)),
  );
  for (const { index, 0: property } of text.matchAll(kXmpProperty)) {
    bytes.fill(0x20, index, index + property.length);
    if (/itude|coordinates/iu.test(property)) results.push('found');
  }
  for (const { index, 0: box } of text.matchAll(kVideoLocation)) {
    bytes.set(new TextEncoder().encode('free'.padEnd(box.length, '\0')), index);
    results.push('found');
  }
  if (text.startsWith('PNG', 1)) results.push(erasePngTexts(bytes, text));
  if (results.includes('unknown') || kCompressedMetadata.test(text)) return 'unknown';
  return results.includes('found') ? 'found' : 'none';
}
