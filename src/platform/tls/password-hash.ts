/**
 * Hashes of passwords. A hash is not enough to authenticate. As in SCRAM (RFC 5802), a key is derived from the
 * password, and a hash has two values made from this key: a digest with which a server recognizes the client's proof,
 * and the key with which the server proves itself. The derivation is scrypt (RFC 7914); the text has the form of PHC
 * strings: `$scrypt$ln=15,r=8,p=1$salt$values`.
 */
import {
  createHash,
  createHmac,
  randomBytes,
  scrypt,
  type ScryptOptions,
  scryptSync,
  timingSafeEqual,
} from 'node:crypto';

/** How to derive the key from a password: the first part of a hash. */
export interface Derivation {
  readonly text: string;
  readonly salt: Buffer;
  readonly options: ScryptOptions;
}

export interface PasswordHash {
  readonly derivation: Derivation;
  readonly clientDigest: Buffer;
  readonly serverKey: Buffer;
  readonly text: string;
}

/** The secret of a principal, as a server knows it. */
export type KnownSecret = string | PasswordHash;

/** Secrets by principal. */
export type Credentials = ReadonlyMap<string, KnownSecret>;

const KEY_BYTES = 32;
const SALT_BYTES = 16;
/** 32 MiB of memory, and some 70 ms. */
const COST = 'ln=15,r=8,p=1';
/** Servers choose the cost, and clients pay it. */
const MAX_BYTES = 256 * 2 ** 20;
const MAX_PARALLEL = 16;

const DERIVATION = /^\$scrypt\$ln=(\d{1,2}),r=(\d{1,2}),p=(\d{1,2})\$([\w+/]{11,86})$/;

/** Null if the text is not a derivation, or costs too much. */
export function readDerivation(text: string): Derivation | null {
  const match = DERIVATION.exec(text);
  if (match === null) return null;
  const [ln, r, p] = match.slice(1, 4).map(Number) as [number, number, number];
  const bytes = 128 * 2 ** ln * r;
  if (ln < 1 || r < 1 || p < 1 || p > MAX_PARALLEL || bytes > MAX_BYTES) return null;
  const options = { N: 2 ** ln, r, p, maxmem: 2 * bytes + 2 ** 20 };
  return { text, salt: Buffer.from(match[4]!, 'base64'), options };
}

/** Null if the text is not a hash. */
export function readHash(text: string): PasswordHash | null {
  const end = text.lastIndexOf('$');
  const derivation = readDerivation(text.slice(0, Math.max(0, end)));
  const values = Buffer.from(text.slice(end + 1), 'base64');
  if (derivation === null || values.length !== 2 * KEY_BYTES) return null;
  return { derivation, clientDigest: values.subarray(0, KEY_BYTES), serverKey: values.subarray(KEY_BYTES), text };
}

const printed = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64').replace(/=+$/, '');

function newDerivation(): Derivation {
  return readDerivation(`$scrypt$${COST}$${printed(randomBytes(SALT_BYTES))}`)!;
}

/**
 * How a client derives its keys; null: the server has the secret itself. If there are hashes, unknown principals get a
 * derivation, too, with the same cost, so that they cannot be told from others.
 */
export function derivationsOf(credentials: Credentials): (principal: string) => Derivation | null {
  const key = randomBytes(SALT_BYTES);
  return (principal) => {
    const secret = credentials.get(principal);
    if (secret !== undefined) return typeof secret === 'string' ? null : secret.derivation;
    const hash = [...credentials.values()].find((known) => typeof known !== 'string');
    const cost = hash?.derivation.text.replace(/[^$]*$/, '');
    const salt = createHmac('sha256', key).update(principal).digest().subarray(0, SALT_BYTES);
    return cost === undefined ? null : readDerivation(`${cost}${printed(salt)}`);
  };
}

/** The keys of both sides. Only who knows the password has that of the client. */
export interface PasswordKeys {
  readonly client: Buffer;
  readonly server: Buffer;
}

function keysFrom(derived: Buffer): PasswordKeys {
  const keyOf = (side: string): Buffer => createHmac('sha256', derived).update(`mete ${side}`).digest();
  return { client: keyOf('client'), server: keyOf('server') };
}

/** Works in another thread. */
export function deriveKeys(password: string, { salt, options }: Derivation): Promise<PasswordKeys> {
  return new Promise((resolve, reject) => {
    scrypt(password, salt, KEY_BYTES, options, (error, derived) => {
      if (error === null) resolve(keysFrom(derived));
      else reject(error);
    });
  });
}

export function digestOf(clientKey: Uint8Array): Buffer {
  return createHash('sha256').update(clientKey).digest();
}

export function hashPassword(password: string, { text, salt, options } = newDerivation()): string {
  const { client, server } = keysFrom(scryptSync(password, salt, KEY_BYTES, options));
  return `${text}$${printed(Buffer.concat([digestOf(client), server]))}`;
}

export function isPasswordOf(password: string, { derivation: { salt, options }, clientDigest }: PasswordHash): boolean {
  const { client } = keysFrom(scryptSync(password, salt, KEY_BYTES, options));
  return timingSafeEqual(digestOf(client), clientDigest);
}

/** Whether there are secrets, and no hashes, so that a key can be derived from them. */
export function hasPlainSecrets(credentials: Credentials): boolean {
  return credentials.size > 0 && [...credentials.values()].every((secret) => typeof secret === 'string');
}
