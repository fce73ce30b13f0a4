/**
 * Authentication of a connection, before any other message: by a shared secret that is never sent (both sides send a
 * nonce and prove the secret by an HMAC), or by a token. It replaces the CRAM-MD5 messages of Mesos.
 */
import { bytes, optional, text } from '../schema/schema.js';
import { message } from './scheduler.js';

export const AUTHENTICATION_CALLS = {
  AUTHENTICATE: message('AUTHENTICATE', 'Starts authentication: principal and nonce, or a token.', {
    principal: optional(text('Principal.')),
    nonce: optional(bytes('32 random bytes.')),
    token: optional(text('JSON Web Token.')),
  }),
  AUTHENTICATION_PROOF: message('AUTHENTICATION_PROOF', 'Response to the challenge.', {
    proof: bytes(
      'HMAC-SHA256, keyed with the secret, of `mete client`, client nonce, server nonce and principal. With a ' +
        'derivation: the key of the client, XOR this HMAC keyed with the SHA-256 of the key.',
    ),
  }),
} as const;

export const AUTHENTICATION_EVENTS = {
  AUTHENTICATION_CHALLENGE: message('AUTHENTICATION_CHALLENGE', 'Challenge, to be answered with a proof.', {
    nonce: bytes('32 random bytes.'),
    derivation: optional(
      text('How to derive the keys for the proofs, as `$scrypt$ln=15,r=8,p=1$SALT`, if the server has only a hash.'),
    ),
  }),
  AUTHENTICATED: message('AUTHENTICATED', 'Authentication succeeded.', {
    proof: optional(bytes('Proof of the server: the same HMAC, of `mete server`; absent after a token.')),
  }),
  AUTHENTICATION_FAILED: message('AUTHENTICATION_FAILED', 'Authentication failed; the connection is closed.', {
    message: text('Reason.'),
  }),
} as const;
