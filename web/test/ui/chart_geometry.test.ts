import { expect, test } from 'vitest';
import { barsOf, ceilingOf, timeToX, type Box } from '../../src/ui/cluster/chart_geometry';

test('the chart puts the newest second at the right edge and every bar inside its frame', () => {
  const box: Box = { width: 634, height: 150, left: 30, right: 4, top: 20, bottom: 20 };
  expect([0, 1, 7, 10, 11, 250, 999].map((value) => ceilingOf([value]))).toEqual([
    1, 1, 8, 10, 20, 300, 1_000,
  ]);
  const bars = barsOf([0, 5, 10], box);
  expect(bars.map((bar) => bar.height)).toEqual([0, 55, 110]);
  expect(bars[2]!.x + bars[2]!.width).toBeLessThanOrEqual(box.width - box.right);
  expect(
    barsOf(
      Array.from({ length: 90 }, () => 3),
      box,
    ),
  ).toHaveLength(60);
  expect([
    timeToX(60_000, 60_000, box),
    timeToX(0, 60_000, box),
    timeToX(0, 60_001, box),
    timeToX(70_000, 60_000, box),
  ]).toEqual([630, 30, null, 630]);
});
