// Builds EXIF data like a camera's, with a 90-degree rotation and a latitude. The latitude's bytes are a
// fixed text, so that a test can check whether a processed picture still contains them.
export const kLatitude = 'LATITUDE'.repeat(3);

export function exif(isLittleEndian = false): Buffer {
  const number = (value: number, size: number): Buffer => {
    const bytes = Buffer.alloc(size);
    bytes[isLittleEndian ? 'writeUIntLE' : 'writeUIntBE'](value, 0, size);
    return bytes;
  };
  const entry = (tag: number, type: number, count: number, value: Buffer): Buffer =>
    Buffer.concat([number(tag, 2), number(type, 2), number(count, 4), value], 12);
  return Buffer.concat([
    Buffer.from(isLittleEndian ? 'II*\0' : 'MM\0*'),
    number(8, 4),
    number(2, 2),
    entry(0x112, 3, 1, number(6, 2)),
    entry(0x8825, 4, 1, number(38, 4)),
    number(0, 4),
    number(1, 2),
    entry(2, 5, 3, number(56, 4)),
    number(0, 4),
    Buffer.from(kLatitude),
  ]);
}

export const withExif = (jpeg: Buffer): Buffer =>
  Buffer.concat([
    jpeg.subarray(0, 2),
    Buffer.from([0xff, 0xe1, 0, exif().length + 8]),
    Buffer.from('Exif\0\0'),
    exif(),
    jpeg.subarray(2),
  ]);
