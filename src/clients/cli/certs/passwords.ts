/**
 * The passwords of a cluster. The operator's directory has them in `credentials.json`. Masters get a copy with hashes,
 * so their files reveal no password.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { text as readText } from 'node:stream/consumers';
import { readCredentials, readSecret } from '../../../platform/settings/credentials.js';
import { rejectValue } from '../../../platform/settings/setting.js';
import {
  hashPassword,
  isPasswordOf,
  type KnownSecret,
  type PasswordHash,
  readHash,
} from '../../../platform/tls/password-hash.js';
import type { CommandContext } from '../context.js';
import { FILES } from './configuration.js';
import { writeFile } from './write-file.js';

const RANDOM_BYTES = 18;

interface Entry {
  readonly principal: string;
  readonly secret?: string;
  readonly secret_hash?: string;
}

const printed = (credentials: readonly Entry[]): string => `${JSON.stringify({ credentials }, null, 2)}\n`;

export function randomPassword(): string {
  return randomBytes(RANDOM_BYTES).toString('base64url');
}

function entryOf(principal: string, secret: KnownSecret): Entry {
  return typeof secret === 'string' ? { principal, secret } : { principal, secret_hash: secret.text };
}

/** The machines of a directory whose files contain passwords: the masters. */
export function mastersIn(dir: string): string[] {
  return readdirSync(dir).filter((name) => existsSync(join(dir, name, FILES.credentials)));
}

function knownIn(path: string): readonly [string, KnownSecret][] {
  return [...readCredentials(path, '--dir', () => undefined)];
}

/**
 * The credentials for masters. All of them need the same hashes, which sessions of the web UI depend on. So those that
 * masters have are used again while the password is the same.
 */
export function hashedCredentials(dir: string): string {
  const former = new Map<string, PasswordHash>();
  for (const name of mastersIn(dir)) {
    for (const [principal, secret] of knownIn(join(dir, name, FILES.credentials))) {
      if (typeof secret !== 'string') former.set(principal, secret);
    }
  }
  return printed(
    knownIn(join(dir, FILES.credentials)).map(([principal, secret]) => {
      if (typeof secret !== 'string') return { principal, secret_hash: secret.text };
      const hash = former.get(principal);
      const isSame = hash !== undefined && isPasswordOf(secret, hash);
      return { principal, secret_hash: isSame ? hash.text : hashPassword(secret) };
    }),
  );
}

/** Reads a line from a terminal without showing it. */
async function promptPassword({ writeErr }: CommandContext, question: string): Promise<string> {
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = createInterface({ input: process.stdin, output, terminal: true });
  reader.once('SIGINT', () => {
    reader.close(); // the terminal shows what is typed again
    process.kill(process.pid, 'SIGINT');
  });
  writeErr(question);
  try {
    return await reader.question('');
  } finally {
    reader.close();
    writeErr('\n');
  }
}

async function readPassword(context: CommandContext, file: string | undefined): Promise<string> {
  if (file !== undefined) return readSecret(file, '--secret-file', context.err);
  if (process.stdin.isTTY) {
    const password = await promptPassword(context, 'Password: ');
    if ((await promptPassword(context, 'The same again: ')) === password && password !== '') return password;
    return rejectValue('password', undefined, 'the two inputs are empty or differ', 'type it again');
  }
  const password = (await readText(process.stdin)).trim();
  const hint = 'write it to standard input, or set --secret-file';
  return password === '' ? rejectValue('password', undefined, 'it is missing', hint) : password;
}

export interface HashFlags {
  readonly secretFile?: string;
}

/** Prints an entry for `--credentials`. */
export async function printHash(principal: string, { secretFile }: HashFlags, context: CommandContext): Promise<void> {
  const password = await readPassword(context, secretFile);
  context.out(JSON.stringify({ principal, secret_hash: hashPassword(password) }));
}

export interface PasswordFlags extends HashFlags {
  readonly dir: string;
  readonly remove?: boolean;
}

export function hasPassword(dir: string, principal: string): boolean {
  const path = join(dir, FILES.credentials);
  return existsSync(path) && knownIn(path).some(([name]) => name === principal);
}

/** Sets or removes a password, and updates the files of the masters. */
export function changePassword(principal: string, flags: PasswordFlags, context: CommandContext): void {
  const { dir, secretFile, remove = false } = flags;
  const path = join(dir, FILES.credentials);
  if (!existsSync(path)) rejectValue('--dir', dir, 'it has no passwords', 'run mete certs init first, or set --dir');
  const known = new Map(knownIn(path));
  const isNew = !known.has(principal);
  const chosen = secretFile === undefined ? null : readSecret(secretFile, '--secret-file', context.err);
  if (remove && isNew) rejectValue('principal', principal, 'it has no password', `${path} lists the principals`);
  if (remove && known.size === 1) rejectValue('principal', principal, 'it has the only password', 'change it instead');
  if (remove) known.delete(principal);
  else known.set(principal, chosen === null ? randomPassword() : readHash(hashPassword(chosen))!);
  const entries = [...known].map(([name, secret]) => entryOf(name, secret));
  writeFile(path, printed(entries), true);
  const masters = mastersIn(dir);
  const copy = hashedCredentials(dir);
  for (const name of masters) writeFile(join(dir, name, FILES.credentials), copy, true);
  const done = `${isNew ? 'added' : 'changed'} the password of ${principal}${chosen === null ? `: see ${path}` : ''}`;
  context.out(remove ? `removed the password of ${principal}` : done);
  const files = masters.map((name) => join(dir, name, FILES.credentials)).join(', ');
  if (masters.length > 0) context.out(`next: copy ${files} to the masters`);
}
