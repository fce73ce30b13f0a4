/** Hashes of passwords: what fits, what is read, and what a hash does not reveal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  deriveKeys,
  digestOf,
  hashPassword,
  isPasswordOf,
  readDerivation,
  readHash,
} from '../../../src/platform/tls/password-hash.js';

test('[B90] a hash fits its password and no other', async () => {
  const [text, other] = [hashPassword('päss: word'), hashPassword('päss: word')];
  assert.match(text, /^\$scrypt\$ln=15,r=8,p=1\$[\w+/]{22}\$[\w+/]{86}$/);
  assert.notEqual(text, other);
  const hash = readHash(text)!;
  assert.ok(isPasswordOf('päss: word', hash));
  assert.ok(!isPasswordOf('päss: Word', hash));
  const { client, server } = await deriveKeys('päss: word', hash.derivation);
  assert.deepEqual([digestOf(client), server], [hash.clientDigest, hash.serverKey]);
  assert.ok(!Buffer.from(text.split('$')[4]!, 'base64').includes(client));
});

test('[B90] derivations that are unknown or too expensive are not accepted', () => {
  const salt = 'AAAAAAAAAAAAAAAAAAAAAA';
  assert.notEqual(readDerivation(`$scrypt$ln=15,r=8,p=1$${salt}`), null);
  const wrong = [
    '',
    `$scrypt$ln=15,r=8$${salt}`,
    `$argon2id$ln=15,r=8,p=1$${salt}`,
    '$scrypt$ln=15,r=8,p=1$',
    'secret',
    `$scrypt$ln=31,r=8,p=1$${salt}`,
    `$scrypt$ln=15,r=0,p=1$${salt}`,
    `$scrypt$ln=15,r=8,p=99$${salt}`,
    `$scrypt$ln=15,r=99,p=1$${salt}`,
  ];
  for (const text of wrong) assert.equal(readDerivation(text), null, text);
  for (const text of ['', 'secret', `$scrypt$ln=15,r=8,p=1$${salt}$AAAA`]) assert.equal(readHash(text), null, text);
});
