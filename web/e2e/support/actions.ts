// Shorthands for the tests of dialogs and forms.
import { expect, type Locator, type Page } from '@playwright/test';

import { audit } from './axe';

export const press = (within: Page | Locator, name: string): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click();

export const choose = (within: Page | Locator, name: string): Promise<void> =>
  within.getByRole('radio', { name, exact: true }).click();

export const fill = (within: Page | Locator, label: string, text: string): Promise<void> =>
  within.getByLabel(label, { exact: true }).fill(text);

// Delays the page's calls of an API method until the returned function is called.
export async function holdCalls(page: Page, method: string): Promise<() => void> {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  await page.route(`**/${method}`, (route) => released.then(() => route.continue()));
  return release;
}

export async function openManage(page: Page, tab: string): Promise<Locator> {
  await press(page, 'Manage');
  const manage = page.getByRole('dialog', { name: 'Manage this chat' });
  await choose(manage, tab);
  return manage;
}

// Opens a person's actions in the admin dialog, and returns that dialog.
export async function managePerson(page: Page, name: string): Promise<Locator> {
  const manage = await openManage(page, 'People');
  await fill(manage, 'Search people', name);
  await expect(manage.getByRole('listitem')).toHaveCount(1);
  await manage.getByRole('button', { name }).click();
  return manage;
}

// Waits until `shown` is visible and its dialog has faded in, and checks the page with axe.
export async function expectAccessible(shown: Locator): Promise<void> {
  await expect(shown).toBeVisible();
  await shown.evaluate((element) =>
    Promise.all(
      element
        .closest('dialog')
        ?.getAnimations()
        .map(({ finished }) => finished) ?? [],
    ),
  );
  expect(await audit(shown.page())).toEqual([]);
}
