// Draws a bar chart in the browser, to use as an attachment.
import type { Page } from '@playwright/test';

export async function chart(page: Page, type = 'image/png'): Promise<Buffer> {
  const url = await page.evaluate((wanted) => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 900, height: 360 });
    const pen = canvas.getContext('2d')!;
    pen.fillStyle = '#17324d';
    pen.fillRect(0, 0, 900, 360);
    pen.fillStyle = '#fff';
    pen.font = '34px sans-serif';
    pen.fillText('Load in the rack', 40, 62);
    for (let bar = 0; bar < 20; ++bar) {
      pen.fillStyle = bar < 14 ? '#7cc4f5' : '#86e0b0';
      pen.fillRect(40 + bar * 42, 330, 28, -(bar < 14 ? 190 : 130) - 25 * Math.sin(bar));
    }
    return canvas.toDataURL(wanted);
  }, type);
  return Buffer.from(url.slice(url.indexOf(',') + 1), 'base64');
}
