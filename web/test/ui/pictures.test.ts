// Tests of how pictures are sized, and of what their previews keep.
import { expect, test } from 'vitest';
import { backgroundFor, isAnimation } from '../../src/model/files/picture_content';
import { mayBeCropped, shownSize } from '../../src/ui/files/picture_size';

test.each([
  [900, 40, 720, 32],
  [700, 5_000, 42, 300],
  [4_000, 3_000, 360, 270],
  [16, 16, 16, 16],
  [20_000, 2, 720, 1],
])('a picture of %i by %i pixels keeps its shape', (width, height, shownWidth, shownHeight) => {
  expect(shownSize({ width, height })).toMatchObject({ width: shownWidth, height: shownHeight });
});

test('only pictures of a known, ordinary shape are cropped to fill a grid', () => {
  const shapes = [
    { width: 400, height: 300 },
    { width: 900, height: 40 },
    { width: 40, height: 900 },
    { width: 0, height: 0 },
  ];
  expect(shapes.map(mayBeCropped)).toEqual([true, false, false, false]);
});

test('a transparent drawing gets a background on which all of it is visible', () => {
  const [white, black, clear] = [
    [255, 255, 255, 255],
    [0, 0, 0, 255],
    [0, 0, 0, 0],
  ];
  expect(backgroundFor([...black, ...clear])).toBe('#ffffff');
  expect(backgroundFor([...white, ...clear])).toBe('#2b303a');
  expect(backgroundFor([...white, ...black, ...clear])).toBe('#9ea3ac');
});

test.each([
  ['RIFF\0\0\0\0WEBPVP8X\x0a\0\0\0\x12', true],
  ['RIFF\0\0\0\0WEBPVP8X\x0a\0\0\0\x10', false],
  ['RIFF\0\0\0\0WEBPVP8L\x0a\0\0\0\x2f', false],
  ['\x89PNG\r\n\x1a\n\0\0\0\rIHDR....acTL....IDAT', true],
  ['\x89PNG\r\n\x1a\n\0\0\0\rIHDR....IDAT....acTL', false],
  ['\0\0\0\x2cftypavis', true],
  ['\0\0\0\x2cftypavif', false],
])('the file header %j is that of an animation: %s', (header, expected) => {
  expect(isAnimation(Buffer.from(header, 'latin1'))).toBe(expected);
});
