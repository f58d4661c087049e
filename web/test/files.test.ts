import { gzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';

import { sizeLabel } from '../src/model/files/facts';
import { blankLocation } from '../src/model/files/location';
import { PictureCache } from '../src/model/files/picture_cache';
import { exif, kLatitude } from './exif';

test.each([false, true])('a position goes, and all before it stays (little-endian: %s)', (order) => {
  const bytes = exif(order);
  expect(blankLocation(bytes)).toBe('found');
  expect(bytes).toEqual(Buffer.concat([exif(order).subarray(0, 38)], bytes.length));
  expect(blankLocation(bytes)).toBe('none');
});

test('what is cut short or packed is not called clean', () => {
  expect(blankLocation(exif().subarray(0, -1))).toBe('unknown');
  expect(blankLocation(Buffer.from('zTXtRaw profile type exif'))).toBe('unknown');
});

test('a position goes from XMP, too', () => {
  const bytes = Buffer.from('<a exif:GPSLatitude="52,3N" dc:title="x"><exif:GPSLongitude>13E</exif:GPSLongitude></a>');
  expect(blankLocation(bytes)).toBe('found');
  expect(bytes.toString().replace(/ +/gu, ' ')).toBe('<a dc:title="x"> </a>');
});

test("a PNG's checksum is right afterwards", () => {
  const png = Buffer.concat([Buffer.from('\x89PNG\r\n\x1a\n\0\0\0', 'latin1'), Buffer.from([exif().length]), Buffer.from('eXIf'), exif(), Buffer.alloc(4)]);
  blankLocation(png);
  expect(png.includes(kLatitude)).toBe(false);
  expect(png.subarray(-4)).toEqual(gzipSync(png.subarray(12, -4)).subarray(-8, -4).reverse()); // gzip ends with the same sum
});

test('sizes are decimal', () => {
  expect([0, 1, 999, 1_500, 999_999, 25_000_000].map(sizeLabel)).toEqual(['0 bytes', '1 byte', '999 bytes', '1.5 KB', '1 MB', '25 MB']);
});

test('a picture is loaded once, until others have taken its room', async () => {
  const cache = new PictureCache();
  const load = vi.fn(() => Promise.resolve(new Blob([new Uint8Array(20_000_000)])));
  const look = async (key: string): Promise<void> => {
    let leave = (): void => undefined;
    await new Promise((shown) => { leave = cache.use(key, load, shown); });
    leave();
  };
  for (const key of ['a', 'a', 'b', 'b', 'a']) await look(key);
  expect(load).toHaveBeenCalledTimes(3);
  cache.close();
});
