// Tests how a pasted link to a message is shown.
import { expect, test } from './support/test';

test.use({ clusterOptions: { nodes: 1, proxied: false } });

test('a link describes its message while the reader may see it', async ({ open, person, consoles }) => {
  consoles.expectRefusal(404);
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  await ben.setProfile('Jonas Berg');
  const [design, talk] = [await ben.makeRoom('design', [ann]), await ben.makeRoom('talk', [ann])];
  const logo = await ben.post(design, `The **new** logo ${'is very round, '.repeat(9)}`);
  const secret = await ben.post(await ben.makeRoom('board', [ben], { byInvitation: true }), 'A secret');
  const chat = await open({ as: ann });
  const [url, secretUrl] = [`${chat.origin}/#/message/${logo}`, `${chat.origin}/#/message/${secret}`];
  await ben.post(talk, `[my label](${url}) ${secretUrl} ${url} ${url} ${url}`);
  await chat.room('talk').click();
  const links = chat.messages.locator('.body').getByRole('link');
  // Only the first three pasted links are looked up.
  const expectLabel = (label: string) => expect(links).toHaveText(['my label', secretUrl, label, label, url]);

  await expectLabel('#design › Jonas Berg: The new logo is very round, is very round, is very round,…');
  await ben.edit(logo, 'The logo is square');
  await expectLabel('#design › Jonas Berg: The logo is square');
  await ben.retract(logo);
  await expectLabel(url);
});
