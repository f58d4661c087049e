// Runs a real OpenID Connect provider, npm's oidc-provider, with HTTPS on loopback. A test chooses who logs in there,
// and can make the provider issue faulty ID tokens.
import {
  createHmac,
  createPublicKey,
  generateKeyPairSync,
  randomUUID,
  sign,
  type KeyObject,
} from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type Provider from 'oidc-provider';

import { createLoopbackCertificate, flagsToTrust } from './loopback_certificate';

export const kClientId = 'parley';
export const kClientSecret = 'the-client-secret';
const kLifetime_s = 7 * 86_400; // Some tests advance the nodes' clocks.

export interface Identity {
  readonly sub: string;
  readonly preferred_username: string;
  readonly groups?: readonly string[];
}

// The changes to an ID token, after which the token is signed again.
export interface TokenChange {
  readonly claims?: object;
  readonly alg?: 'RS256' | 'HS256' | 'none';
  readonly key?: KeyObject;
}

export const newSigningKey = (): KeyObject => generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;

function rewrite(
  token: string,
  ownKey: KeyObject,
  { claims, alg = 'RS256', key = ownKey }: TokenChange,
): string {
  const changed = (part: string, change?: object): string =>
    Buffer.from(
      JSON.stringify({ ...JSON.parse(Buffer.from(part, 'base64url').toString()), ...change }),
    ).toString('base64url');
  const [header = '', payload = ''] = token.split('.');
  const text = `${changed(header, { alg })}.${changed(payload, claims)}`;
  const signatures = {
    RS256: sign('sha256', Buffer.from(text), key),
    HS256: createHmac('sha256', createPublicKey(key).export({ type: 'spki', format: 'pem' }))
      .update(text)
      .digest(),
    none: Buffer.alloc(0),
  };
  return `${text}.${signatures[alg].toString('base64url')}`;
}

export class OidcProvider {
  identity: Identity = { sub: '', preferred_username: '' }; // The identity that logs in next.
  tokenChange: TokenChange | undefined;
  private readonly folder = mkdtempSync(join(tmpdir(), 'parley-e2e-'));
  private readonly pem = createLoopbackCertificate(this.folder);
  private readonly server = createServer(
    { cert: this.pem, key: this.pem },
    (request, response) => void this.serve(request, response),
  );
  readonly nodeFlags = flagsToTrust(this.folder);
  private redirectUris: string[] = [];
  private provider!: Provider;

  static async start(): Promise<OidcProvider> {
    const started = new OidcProvider();
    await once(started.server.listen(0, '127.0.0.1'), 'listening');
    return started;
  }

  get issuer(): string {
    return `https://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  // Registers Parley as the provider's client. The provider cannot serve requests before this call.
  async registerClient(redirectUris: string[]): Promise<void> {
    this.redirectUris = redirectUris;
    await this.rotateKey();
  }

  async rotateKey(): Promise<void> {
    // The package is imported here, so that test runs which do not use it do not load it.
    const { default: Provider } = await import('oidc-provider');
    const key = newSigningKey();
    this.provider = new Provider(this.issuer, {
      clients: [{ client_id: kClientId, client_secret: kClientSecret, redirect_uris: this.redirectUris }],
      jwks: { keys: [{ ...key.export({ format: 'jwk' }), kid: randomUUID() }] },
      cookies: { keys: [randomUUID()] },
      claims: { profile: ['preferred_username', 'groups'], email: ['email'] },
      pkce: { required: () => true },
      ttl: Object.fromEntries(
        ['AccessToken', 'Grant', 'IdToken', 'Interaction', 'Session'].map((name) => [name, kLifetime_s]),
      ),
      findAccount: (_context, accountId) => ({ accountId, claims: () => ({ ...this.identity }) }),
      // Replace oidc-provider's built-in login and error pages, because they load fonts from the internet.
      features: { devInteractions: { enabled: false } },
      renderError: (context, error) => {
        context.body = JSON.stringify(error);
      },
    });
    this.provider.use(async (context, next) => {
      await next();
      const body = context.body as { id_token?: string } | undefined;
      if (body?.id_token && this.tokenChange) body.id_token = rewrite(body.id_token, key, this.tokenChange);
    });
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
    rmSync(this.folder, { recursive: true, force: true });
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const {
      provider,
      identity: { sub: accountId },
    } = this;
    const { pathname, search } = new URL(request.url!, this.issuer);
    // Remove the provider's session cookie, so that the provider shows its login page every time.
    request.headers.cookie = request.headers.cookie?.replace(/\b_session[^;]*/gu, '');
    if (pathname === '/favicon.ico') {
      response.end();
    } else if (!pathname.startsWith('/interaction/')) {
      await provider.callback()(request, response);
    } else if (search === '?allow') {
      const grant = new provider.Grant({ accountId, clientId: kClientId });
      grant.addOIDCScope('openid profile email');
      await provider.interactionFinished(request, response, {
        login: { accountId },
        consent: { grantId: await grant.save() },
      });
    } else if (search === '?deny') {
      await provider.interactionFinished(request, response, { error: 'access_denied' });
    } else {
      response
        .setHeader('content-type', 'text/html')
        .end('<a href="?allow">Allow</a> <a href="?deny">Deny</a>');
    }
  }
}
