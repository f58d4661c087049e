import { gzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';

import { sizeLabel } from '../src/model/common/file_types';
import { eraseLocation } from '../src/model/files/gps_removal';
import { PictureCache } from '../src/model/files/picture_cache';
import { exif, kLatitude } from './exif';

test.each([false, true])(
  'the GPS location is removed and the data before it is unchanged (little-endian: %s)',
  (order) => {
    const bytes = exif(order);
    expect(eraseLocation(bytes)).toBe('found');
    expect(bytes).toEqual(Buffer.concat([exif(order).subarray(0, 38)], bytes.length));
    expect(eraseLocation(bytes)).toBe('none');
  },
);

test('truncated or compressed metadata is not reported as free of a location', () => {
  expect(eraseLocation(exif().subarray(0, -1))).toBe('unknown');
  expect(eraseLocation(Buffer.from('brobExif'))).toBe('unknown');
});

test('the GPS location is removed from XMP', () => {
  const bytes = Buffer.from(
    '<a exif:GPSLatitude="52,3N" dc:title="x"><exif:GPSLongitude>13E</exif:GPSLongitude><e:GPSLatitude xmlns:e="x">52N</e:GPSLatitude></a>',
  );
  expect(eraseLocation(bytes)).toBe('found');
  expect(bytes.toString().replace(/ +/gu, ' ')).toBe('<a dc:title="x"> </a>');
});

const pngOf = (chunk: string): Buffer =>
  Buffer.from(`\x89PNG\r\n\x1a\n\0\0\0${String.fromCharCode(chunk.length - 4)}${chunk}\0\0\0\0`, 'latin1');

test.each([
  ['EXIF', `eXIf${exif().toString('latin1')}`],
  ["ImageMagick's copy of EXIF", `tEXtexif:GPSLatitude\0${kLatitude}`],
  ['packed EXIF', `zTXtRaw profile type exif\0\0${kLatitude}`],
  ['packed XMP', `iTXtXML:com.adobe.xmp\0\x01\0\0\0${kLatitude}`],
])('a position goes from %s in a PNG, whose checksum is right afterwards', (_name, chunk) => {
  const png = pngOf(chunk);
  expect(eraseLocation(png)).toBe('found');
  expect(png.includes(kLatitude)).toBe(false);
  // Check the PNG chunk's CRC-32. gzip computes the expected value, because its trailer holds the same kind
  // of checksum.
  expect(png.subarray(-4)).toEqual(gzipSync(png.subarray(12, -4)).subarray(-8, -4).reverse());
});

test("a screenshot's XMP is not mistaken for a location", () => {
  expect(
    eraseLocation(pngOf('iTXtXML:com.adobe.xmp\0\0\0\0\0<exif:UserComment>Screenshot</exif:UserComment>')),
  ).toBe('none');
});

test('file sizes use decimal units', () => {
  expect([0, 1, 999, 1_500, 999_999, 25_000_000].map(sizeLabel)).toEqual([
    '0 bytes',
    '1 byte',
    '999 bytes',
    '1.5 KB',
    '1 MB',
    '25 MB',
  ]);
});

test('a picture stays cached until other pictures evict it', async () => {
  const cache = new PictureCache();
  const load = vi.fn(() => Promise.resolve(new Blob([new Uint8Array(20_000_000)])));
  const look = async (key: string): Promise<void> => {
    let leave = (): void => undefined;
    await new Promise((shown) => {
      leave = cache.use(key, load, shown);
    });
    leave();
  };
  for (const key of ['a', 'a', 'b', 'b', 'a']) await look(key);
  expect(load).toHaveBeenCalledTimes(3);
  cache.close();
});
