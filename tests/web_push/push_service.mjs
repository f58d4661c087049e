// A push service for tests, which also plays the subscribed browsers. It shares no code with Parley: npm's
// http_ece decrypts each push, and node:crypto verifies its token.
//
//     node push_service.mjs PEM_FILE
//
// PEM_FILE holds a certificate for 127.0.0.1 and its key. The service listens on a free port of that address,
// and prints "listening on ORIGIN". Like real push services, it speaks HTTP/2 as well as HTTP/1.1. A test
// controls it with these requests, whose bodies are JSON:
//
//     POST /subscriptions   {applicationServerKey, maxBytes?, status?} creates a subscription, and returns it
//                           as PushSubscription.toJSON() does. A push of more than maxBytes gets the status
//                           413. Other valid pushes get `status`, which defaults to 201.
//     POST ENDPOINT/script  [{status, headers?}, ...] overrides the responses to the next valid pushes.
//                           The status 0 means that the service never responds.
//     GET ENDPOINT/pushes   Returns all pushes so far, oldest first. Each has {status, sizeBytes,
//                           receivedUnixMs}, and either {problem} or {payload, ttl, urgency, token, claims}.
//     GET /pushes/N         Returns the pushes to all subscriptions, without the oldest N. Each also has
//                           {endpoint}.
import { createECDH, createPublicKey, randomBytes, verify } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import { createRequire } from 'node:module';
import { buffer } from 'node:stream/consumers';

const ece = createRequire(new URL('../../web/package.json', import.meta.url))('http_ece');

const kMaxTokenLifetime_s = 24 * 3_600;
const kDefaultMaxBytes = 4_096;

class Rejection extends Error {
  constructor(status, problem) {
    super(problem);
    this.status = status;
  }
}

function check(holds, status, problem) {
  if (!holds) throw new Rejection(status, problem);
}

const decodeJson = (base64url) => JSON.parse(Buffer.from(base64url, 'base64url').toString());

function importPublicKey(base64url) {
  const point = Buffer.from(base64url, 'base64url');
  check(point.length === 65 && point[0] === 4, 400, 'the VAPID key is not an uncompressed point');
  const [x, y] = [point.subarray(1, 33), point.subarray(33)].map((number) => number.toString('base64url'));
  return createPublicKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', x, y } });
}

// Applies the rules of RFC 8292, and Apple's rule for the claim `sub`.
function verifyToken(authorization, subscription) {
  const match = /^vapid t=(([\w-]+)\.([\w-]+))\.([\w-]+), *k=([\w-]+)$/u.exec(authorization ?? '');
  check(match, 401, 'the Authorization header is missing or malformed');
  const [, signedPart, header, body, signature, key] = match;
  check(key === subscription.applicationServerKey, 403, 'the subscription is bound to another key');
  check(decodeJson(header).alg === 'ES256', 403, 'the algorithm is not ES256');
  const verifier = { key: importPublicKey(key), dsaEncoding: 'ieee-p1363' };
  const isSigned = verify('sha256', Buffer.from(signedPart), verifier, Buffer.from(signature, 'base64url'));
  check(isSigned, 403, 'the signature is wrong');

  const claims = decodeJson(body);
  check(claims.aud === new URL(subscription.endpoint).origin, 403, 'the audience is not this origin');
  const remaining_s = claims.exp - Date.now() / 1_000;
  check(Number.isInteger(claims.exp) && remaining_s > 0, 403, 'the token has expired');
  check(remaining_s <= kMaxTokenLifetime_s, 403, 'the token is valid for too long');
  const host = /^(?:mailto:[^@\s]+@|https:\/\/)([^/:\s]+)/u.exec(claims.sub)?.[1];
  check(host && !/(?:^|\.)(?:localhost|invalid)$/u.test(host), 403, 'the subject is not a public address');
  return { token: `${signedPart}.${signature}`, claims };
}

function readPush(headers, body, subscription) {
  const identity = verifyToken(headers.authorization, subscription);
  check(/^\d+$/u.test(headers.ttl ?? ''), 400, 'the TTL header is missing or malformed');
  const urgency = headers.urgency ?? 'normal';
  check(['very-low', 'low', 'normal', 'high'].includes(urgency), 400, 'the Urgency header is malformed');
  check(headers['content-encoding'] === 'aes128gcm', 400, 'the content encoding is not aes128gcm');
  check(body.length <= subscription.maxBytes, 413, 'the push is too large');
  const { privateKey, authSecret } = subscription;
  const plaintext = ece.decrypt(body, { version: 'aes128gcm', privateKey, authSecret });
  const payload = new TextDecoder('utf-8', { fatal: true }).decode(plaintext);
  return { payload, ttl: Number(headers.ttl), urgency, ...identity };
}

// Records a push, and returns the response to it.
function receivePush(headers, body, subscription) {
  const receivedUnixMs = Date.now();
  let details;
  let reply;
  try {
    details = readPush(headers, body, subscription);
    reply = subscription.script.shift() ?? { status: subscription.status };
  } catch (error) {
    details = { problem: error.message };
    reply = { status: error.status ?? 400, json: details };
  }
  subscription.pushes.push({
    status: reply.status,
    sizeBytes: body.length,
    receivedUnixMs,
    ...details,
  });
  return reply;
}

class PushService {
  #subscriptionsById = new Map();
  #allPushes = [];

  route(request, body) {
    if (request.method === 'POST' && request.url === '/subscriptions') {
      return this.#subscribe(`https://127.0.0.1:${request.socket.localPort}`, JSON.parse(body));
    }
    const skipped = /^\/pushes\/(\d+)$/u.exec(request.url)?.[1];
    if (request.method === 'GET' && skipped) {
      return { status: 200, json: this.#allPushes.slice(Number(skipped)) };
    }
    const [, id, action = ''] = /^\/push\/([\w-]+)(\/\w+)?$/u.exec(request.url) ?? [];
    const subscription = this.#subscriptionsById.get(id);
    check(subscription, 404, 'there is no such subscription');
    switch (request.method + action) {
      case 'POST': {
        const reply = receivePush(request.headers, body, subscription);
        this.#allPushes.push({ endpoint: subscription.endpoint, ...subscription.pushes.at(-1) });
        return reply;
      }
      case 'POST/script':
        subscription.script = JSON.parse(body);
        return { status: 200, json: {} };
      case 'GET/pushes':
        return { status: 200, json: subscription.pushes };
      default:
        throw new Rejection(405, 'the service does not know this request');
    }
  }

  #subscribe(origin, { applicationServerKey, maxBytes = kDefaultMaxBytes, status = 201 }) {
    importPublicKey(applicationServerKey); // A browser rejects an invalid key, too.
    const id = randomBytes(24).toString('base64url');
    const endpoint = `${origin}/push/${id}`;
    const privateKey = createECDH('prime256v1');
    const authSecret = randomBytes(16);
    const keys = { p256dh: privateKey.generateKeys('base64url'), auth: authSecret.toString('base64url') };
    const subscription = { endpoint, applicationServerKey, maxBytes, status, privateKey, authSecret };
    this.#subscriptionsById.set(id, { ...subscription, script: [], pushes: [] });
    return { status: 200, json: { endpoint, expirationTime: null, keys } };
  }
}

const pem = readFileSync(process.argv[2]);
const service = new PushService();
const options = { cert: pem, key: pem, allowHTTP1: true, settings: { maxConcurrentStreams: 100 } };
const server = createSecureServer(options, async (request, response) => {
  let reply;
  try {
    const body = await buffer(request);
    // Ignore a request that was cut off because its sender was killed.
    if (body.length < Number(request.headers['content-length'] ?? 0)) return;
    reply = service.route(request, body);
  } catch (error) {
    reply = { status: error.status ?? 400, json: { problem: error.message } };
  }
  if (reply.status !== 0) response.writeHead(reply.status, reply.headers).end(JSON.stringify(reply.json));
});
// Disable the idle timeout, which could close a connection just as a slow test reuses it.
server.keepAliveTimeout = 0;
server.listen(0, '127.0.0.1', () => console.log(`listening on https://127.0.0.1:${server.address().port}`));
