// Creates and uses passkeys through the browser's WebAuthn API. A passkey belongs to the host name of the web app.
import type { BeginEnrollmentResponse } from '../../gen/parley/v1/on_demand_pb';
import { failure } from '../common/outcomes';
import type { Outcome } from '../contract/common';
import type { PendingLogin } from '../contract/logins';

const kAlgorithms = [-7, -8, -257]; // The COSE numbers of ES256, EdDSA and RS256.
// A passkey is only the second factor after a password, so it needs no PIN.
const userVerification = 'discouraged';

export function passkeyProblem(): string | undefined {
  if (/^(?:[\d.]+|\[.*\])$/u.test(location.hostname))
    return "Passkeys need a domain name, and you've opened this chat at an IP address.";
  if (!isSecureContext) return "Passkeys need HTTPS, and you've opened this chat without it.";
  return 'PublicKeyCredential' in window ? undefined : "This browser doesn't support passkeys.";
}

const descriptorsOf = (ids: readonly Uint8Array[]): PublicKeyCredentialDescriptor[] =>
  ids.map((id) => ({ type: 'public-key', id: id.slice() }));

// Converts the result of a WebAuthn request into an Outcome. For privacy, browsers report a cancellation, a
// timeout and a missing passkey as the same error.
async function outcomeOf<T>(
  request: Promise<Credential | null>,
  convert: (credential: PublicKeyCredential) => T,
): Promise<Outcome<T>> {
  try {
    return { ok: true, value: convert((await request) as PublicKeyCredential) };
  } catch (error) {
    return failure(
      'PASSKEY_FAILED',
      error instanceof DOMException && error.name === 'InvalidStateError'
        ? 'This device already has a passkey for your account.'
        : `The request was canceled, or this device has no usable passkey for ${location.hostname}. Try again, or use another method.`,
    );
  }
}

export function createPasskey(enrollment: BeginEnrollmentResponse, name: string) {
  const publicKey: PublicKeyCredentialCreationOptions = {
    rp: { name: 'Parley' },
    user: { id: enrollment.passkeyUserId.slice(), name, displayName: name },
    challenge: enrollment.passkeyChallenge.slice(),
    pubKeyCredParams: kAlgorithms.map((alg) => ({ type: 'public-key', alg })),
    excludeCredentials: descriptorsOf(enrollment.passkeyIds),
    authenticatorSelection: { residentKey: 'preferred', userVerification },
  };
  return outcomeOf(navigator.credentials.create({ publicKey }), ({ response }) => ({
    origin: location.origin,
    clientDataJson: new Uint8Array(response.clientDataJSON),
    attestationObject: new Uint8Array((response as AuthenticatorAttestationResponse).attestationObject),
  }));
}

export function signWithPasskey({ passkeyChallenge, passkeyIds }: PendingLogin) {
  const publicKey: PublicKeyCredentialRequestOptions = {
    challenge: passkeyChallenge.slice(),
    allowCredentials: descriptorsOf(passkeyIds),
    userVerification,
  };
  return outcomeOf(navigator.credentials.get({ publicKey }), (credential) => {
    const response = credential.response as AuthenticatorAssertionResponse;
    return {
      origin: location.origin,
      credentialId: new Uint8Array(credential.rawId),
      clientDataJson: new Uint8Array(response.clientDataJSON),
      authenticatorData: new Uint8Array(response.authenticatorData),
      signature: new Uint8Array(response.signature),
    };
  });
}
