// A page object for the web app. It finds most elements by role and name, as a user would.
import { expect, type Locator, type Page } from '@playwright/test';

import { kPassword } from './api';

// The accessible names of the delivery statuses.
export type StatusName = 'Queued' | 'Sending' | 'Retrying' | 'Sent' | 'Read' | 'Failed';

const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/-]/g, '\\$&');

export class ChatPage {
  constructor(
    readonly page: Page,
    readonly origin: string,
  ) {}

  // ---- The login screen ----

  async visit(fragment = ''): Promise<void> {
    await this.page.goto(`${this.origin}/${fragment}`);
  }

  async fillLoginForm(name: string, password: string): Promise<void> {
    await this.page.getByLabel('Name', { exact: true }).fill(name);
    await this.page.getByLabel('Password', { exact: true }).fill(password);
  }

  async register(name: string, password = kPassword): Promise<void> {
    await this.page.getByRole('button', { name: 'Create an account' }).click();
    await this.fillLoginForm(name, password);
    await this.page.getByRole('button', { name: 'Create account', exact: true }).click();
  }

  async logIn(name: string, password = kPassword): Promise<void> {
    await this.fillLoginForm(name, password);
    await this.page.getByRole('button', { name: 'Log in', exact: true }).click();
  }

  async logOut(): Promise<void> {
    await (await this.openSettings()).getByRole('button', { name: 'Log out' }).click();
    await expect(this.loginScreen).toBeVisible();
  }

  get loginScreen(): Locator {
    return this.page.getByRole('heading', { name: 'Log in' });
  }

  // ---- The sidebar ----

  get list(): Locator {
    return this.page.getByRole('navigation', { name: 'Conversations' });
  }

  // Shows the conversation list in a narrow window, where it is a tab beside Activity. Does nothing in a wide
  // window, which always shows the list.
  async showList(): Promise<void> {
    if (await this.page.evaluate(() => matchMedia('(min-width: 45em)').matches)) return;
    const back = this.page.getByRole('button', { name: /^Back to (conversations|Activity|Saved)$/ });
    if (await back.isVisible()) await back.click();
    await this.list.getByRole('link', { name: /^Conversations/ }).click();
  }

  row(peer: string): Locator {
    return this.list.getByRole('link', { name: new RegExp(`^${escaped(peer)}([, ]|$)`) });
  }

  room(name: string): Locator {
    return this.row(`# ${name}`);
  }

  // Expects a conversation's preview line and unread count. The user's own message starts with "You: ".
  // If midnight passes during a test, the row shows "Yesterday" in place of the time.
  async expectRow(peer: string, line: string, unread = 0): Promise<void> {
    const count = unread === 0 ? '' : ` ${String(unread)} unread`;
    await expect(this.row(peer)).toHaveAccessibleName(
      new RegExp(`^${escaped(peer)}( \\d\\d:\\d\\d| Yesterday)? ${escaped(line)}${count}$`),
    );
  }

  // Opens a conversation through the quick switcher.
  async open(peer: string): Promise<void> {
    await this.page.keyboard.press('Control+k');
    await this.switcher.getByRole('combobox').fill(peer);
    const option = this.switcher
      .getByRole('option')
      .filter({ has: this.page.getByText(peer, { exact: true }) });
    await option.first().click();
    await expect(this.log(peer)).toBeVisible();
  }

  get switcher(): Locator {
    return this.page.getByRole('dialog', { name: 'Find people and conversations' });
  }

  async openSettings(): Promise<Locator> {
    await this.page.getByRole('button', { name: 'Settings' }).click();
    const settings = this.page.getByRole('dialog', { name: 'Settings' });
    await expect(settings).toBeVisible(); // Wait for the dialog, because its code is loaded on demand.
    return settings;
  }

  // The connection indicator at the bottom of the sidebar, which opens the cluster view.
  get connectionIndicator(): Locator {
    return this.page.getByRole('button', { name: /Show cluster status$/ });
  }

  async expectLive(): Promise<void> {
    await expect(this.connectionIndicator).toHaveAccessibleName(/^Connected/);
  }

  // ---- The open conversation ----

  log(peer?: string): Locator {
    return peer === undefined
      ? this.page.getByRole('log', { name: /^Messages / })
      : this.page.getByRole('log', { name: `Messages with ${peer}` });
  }

  get composer(): Locator {
    return this.page.getByRole('textbox', { name: /^Message to / });
  }

  async send(body: string): Promise<void> {
    await this.composer.fill(body);
    await this.composer.press('Enter');
    await expect(this.composer).toHaveValue('');
  }

  async attach(files: Parameters<Locator['setInputFiles']>[0], by = 'Attach files'): Promise<void> {
    const [chooser] = await Promise.all([
      this.page.waitForEvent('filechooser'),
      this.page.getByRole('button', { name: by }).click(),
    ]);
    await chooser.setFiles(files);
  }

  get messages(): Locator {
    return this.log().getByRole('article');
  }

  // The message with exactly this text.
  message(body: string): Locator {
    return this.messages.filter({ has: this.page.getByText(body, { exact: true }) });
  }

  // Returns the message's distance from the top of the message list, in pixels.
  async offsetOf(body: string): Promise<number> {
    return this.message(body).evaluate(
      (message) =>
        message.getBoundingClientRect().top - message.closest('[role=log]')!.getBoundingClientRect().top,
    );
  }

  // Scrolls the message list to its end with the Page Down key. Each scroll must end before the next key press.
  // Otherwise a busy browser could skip a page without drawing it, and its messages would stay unread.
  async pageDownToEnd(): Promise<void> {
    const log = this.log();
    await log.focus();
    for (;;) {
      // Check the position and add the listener in one step. Near its end, the list may scroll to the end by
      // itself. If that happened between two steps, the listener would wait for an event that never comes.
      const scroll = await log.evaluateHandle((list) => ({
        isAtEnd: list.scrollHeight - list.clientHeight - list.scrollTop < 1,
        ended: new Promise((resolve) => list.addEventListener('scrollend', resolve, { once: true })),
      }));
      if (await scroll.evaluate(({ isAtEnd }) => isAtEnd)) return;
      await this.page.keyboard.press('PageDown');
      await scroll.evaluate(async ({ ended }) => {
        await ended;
      });
    }
  }

  // The delivery icon of one of the user's own messages.
  statusIcon(body: string): Locator {
    return this.message(body).locator('[data-mark]');
  }

  async expectStatus(body: string, ...names: readonly StatusName[]): Promise<void> {
    await expect(this.statusIcon(body)).toHaveAccessibleName(
      new RegExp(`^(${names.map(escaped).join('|')})$`),
    );
  }

  async expectCommitted(body: string): Promise<void> {
    await this.expectStatus(body, 'Sent', 'Read');
  }

  // Returns the text of every rendered message, from top to bottom.
  async bodies(): Promise<string[]> {
    return this.messages.locator('.body').allTextContents();
  }

  async expectBodies(bodies: readonly string[]): Promise<void> {
    await expect(this.messages.locator('.body')).toHaveText([...bodies]);
  }

  // Opens a message's menu with the mouse, and chooses an item.
  async chooseFromMenu(message: Locator, item: string): Promise<void> {
    await message.hover();
    await message.getByRole('button', { name: 'More', exact: true }).click();
    await this.menu.getByRole('button', { name: item, exact: true }).click();
  }

  get menu(): Locator {
    return this.page.getByRole('dialog', { name: 'Message', exact: true });
  }

  // ---- The open thread ----

  get thread(): Locator {
    return this.page.getByRole('region', { name: 'Thread', exact: true });
  }

  get threadComposer(): Locator {
    return this.thread.getByRole('textbox', { name: 'Reply in thread' });
  }

  async expectThreadBodies(bodies: readonly string[]): Promise<void> {
    await expect(this.thread.getByRole('article').locator('.body')).toHaveText([...bodies]);
  }

  // ---- The whole page ----

  get banner(): Locator {
    return this.page.locator('[data-connection]');
  }

  // Sets an attribute on the document. A reload would remove it, which expectNoReload() detects.
  async tagDocument(): Promise<void> {
    await this.page.evaluate(() => {
      document.documentElement.dataset['brand'] = 'kept';
    });
  }

  async expectNoReload(): Promise<void> {
    await expect(this.page.locator('html')).toHaveAttribute('data-brand', 'kept');
  }
}
