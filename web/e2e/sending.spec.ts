// Checks frame by frame that sending does not change the layout.
import { expect, test, type ChatPage } from './support/test';
import { daytimeZone } from './support/time_zone';

// Records every height that each message has in any frame, keyed by its text.
async function watchHeights(chat: ChatPage): Promise<() => Promise<Record<string, number[]>>> {
  await chat.log().evaluate((log) => {
    const heights: Record<string, number[]> = {};
    const look = (): void => {
      for (const article of log.querySelectorAll('article')) {
        const of = (heights[article.querySelector('.body')?.textContent ?? ''] ??= []);
        const height = article.getBoundingClientRect().height;
        if (!of.includes(height)) of.push(height);
      }
      requestAnimationFrame(look);
    };
    look();
    Object.assign(window, { heights });
  });
  return () => chat.page.evaluate(() => (window as unknown as { heights: Record<string, number[]> }).heights);
}

for (const viewport of [
  { width: 1280, height: 800 },
  { width: 360, height: 640 },
]) {
  test(`a message keeps its height while it is sent, ${String(viewport.width)} px wide, also with a slow node`, async ({
    open,
    person,
  }) => {
    const [ann, ben] = [await person('ann'), await person('ben')];
    // Use a time zone in which midnight cannot pass during the test, because a message on a new day is laid
    // out with a different height.
    const chat = await open({ as: ann, viewport, locale: 'en-US', timezoneId: daytimeZone() });
    await chat.visit(`#/with/${ben.name}`);
    await chat.send('first');
    await chat.expectCommitted('first');
    const heights = await watchHeights(chat);
    // Use texts that almost fill a line, so that one more pixel could make them wrap.
    const bodies = Array.from(
      { length: 12 },
      (_, index) => `${'wide words '.repeat(2)}${'i'.repeat(index * 2 + 1)}`,
    );
    for (const body of bodies) await chat.send(body);
    for (const body of bodies) await chat.expectCommitted(body);
    let answer = (): void => undefined;
    const isToldToWait = new Promise<void>((resolve) => {
      answer = resolve;
    });
    await chat.page.route('**/parley.v1.MessageService/SendMessage', async (route) => {
      await isToldToWait;
      await route.continue().catch(() => undefined); // The web app may have abandoned this attempt meanwhile.
    });
    await chat.send('to a slow node');
    const note = chat.page.getByText('Not sent yet');
    await expect(note).toBeVisible();
    const noteBox = (await note.boundingBox())!;
    const composerBox = (await chat.page.locator('.composer-box').boundingBox())!;
    expect(composerBox.y - noteBox.y - noteBox.height, 'the gap below the note').toBeGreaterThanOrEqual(6);
    answer();
    await chat.expectCommitted('to a slow node');
    await expect(note).toHaveCount(0);
    const seen = await heights();
    expect(Object.keys(seen)).toEqual(expect.arrayContaining([...bodies, 'to a slow node']));
    expect(Object.entries(seen).filter(([, of]) => of.length !== 1)).toEqual([]);
  });
}
