// Tests that user input is only ever rendered as text.
import { audit } from './support/axe';
import { expect, test } from './support/test';

const kHostile = [
  '<img src=x onerror="document.title=\'owned\'">',
  '<script>document.title="owned"</script>',
  "\"><svg onload=document.title='owned'>",
  '&lt;b&gt;not bold&lt;/b&gt; <b>nor this</b>',
  '{{constructor.constructor("document.title=1")()}} ${document.title}',
  'right-to-left \u202E gnp.exe and a null-like \uFFFD',
  '<a href="javascript:document.title=\'owned\'">click</a>',
];

test('HTML in a message is shown as text', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  for (const body of kHostile) await ben.send(ann.name, body);
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  await chat.expectBodies(kHostile);
  await expect(chat.log().locator('img, script, svg[onload], b, iframe, a')).toHaveCount(0);
  await chat.send(kHostile[0]!);
  await chat.expectCommitted(kHostile[0]!);
  await expect(chat.page).toHaveTitle('Parley');
  await expect(chat.row(ben.name)).toContainText('<img src=x');
});

test('only http, https and mailto URLs become links, and they send no referrer', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.send(
    ann.name,
    'see https://example.org/a?b=1, (http://example.net/x_(y)) or mailto:ann@example.org.',
  );
  await ben.send(
    ann.name,
    'not javascript:alert(1) data:text/html,hi file:///etc/passwd vbscript:x ftp://example.org JAVASCRIPT:alert(1)',
  );
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  const links = chat.messages.first().getByRole('link');
  await expect(links).toHaveText([
    'https://example.org/a?b=1',
    'http://example.net/x_(y)',
    'mailto:ann@example.org',
  ]);
  for (const link of await links.all()) {
    await expect(link).toHaveAttribute('rel', 'noopener noreferrer');
    await expect(link).toHaveAttribute('target', '_blank');
  }
  await expect(chat.messages.nth(1).getByRole('link')).toHaveCount(0);
});

test('Markdown is rendered, and expanding a long message keeps the scroll position', async ({
  open,
  person,
}) => {
  const ann = await person('ann');
  await ann.send(
    ann.name,
    '*So* **far** `good`: [the plan](https://example.org/plan) [a@b.org](mailto:a@b.org)\n> asked\n- one\n- two\n```\n  <b>*x*</b>\n```',
  );
  await ann.send(ann.name, 'line\n'.repeat(80));
  const chat = await open({ as: ann });
  await chat.row(ann.name).click();
  await expect(chat.messages.locator('em, strong, code, a, blockquote, li, pre')).toHaveText([
    'So',
    'far',
    'good',
    'the plan (example.org)',
    'a@b.org',
    'asked',
    'one',
    'two',
    '<b>*x*</b>',
  ]);
  expect(await audit(chat.page)).toEqual([]);
  await chat.page.getByRole('button', { name: 'Show more' }).click();
  await expect(chat.page.locator('.to-newest')).toBeVisible();
  await expect(chat.messages.first()).toBeInViewport();
  await chat.page.getByRole('button', { name: 'Show less' }).click();
  await expect(chat.messages.last()).toBeInViewport({ ratio: 1 });
});

test('the largest allowed message is sent, and a larger one is blocked with an explanation', async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  const largest = `${'ä'.repeat(8_191)}zz`;
  await chat.composer.fill(`${largest}!`);
  await expect(chat.page.getByText('Too long by 1 character.')).toBeVisible();
  await expect(chat.page.getByRole('button', { name: 'Send' })).toBeDisabled();
  await chat.send(largest);
  await chat.expectCommitted(largest);
  expect((await ben.conversation(ann.name)).map((message) => message.body)).toEqual([largest]);
});

test('the web app is served with a strict content security policy', async ({ cluster }) => {
  const response = await fetch(`${cluster.origin(1)}/`);
  const policy = response.headers.get('content-security-policy') ?? '';
  expect(policy).toContain("default-src 'none'");
  expect(policy).toContain("frame-ancestors 'none'");
  expect(policy).not.toMatch(/unsafe|\*/);
  for (const id of cluster.ids) expect(policy).toContain(cluster.origin(id));
  expect(response.headers.get('x-content-type-options')).toBe('nosniff');
});
