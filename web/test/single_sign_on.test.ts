// Tests the text that the web app shows when the single sign-on provider ends a login with an error.
import { expect, test } from 'vitest';

import { refusalText } from '../src/model/login/single_sign_on';

test('an error from the provider comes with advice', () => {
  const textFor = (query: string) => refusalText(new URLSearchParams(query));
  expect(textFor('error=invalid_scope')).toMatch(/invalid_scope.*Ask an admin to check "Extra scopes"/);
  expect(textFor('error=server_error&error_description=Too+busy')).toMatch(/Too busy.*Try again/);
});
