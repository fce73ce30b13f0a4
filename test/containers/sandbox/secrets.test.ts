/** Secrets from files: names, access, errors. */
import assert from 'node:assert/strict';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { variablesOf } from '../../../src/containers/launch/command-variables.js';
import { SecretFiles } from '../../../src/containers/sandbox/secret-files.js';
import { createSecretResolver } from '../../../src/containers/sandbox/secrets.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { Secret } from '../../../src/protocol/messages/secret.js';

const root = mkdtempSync(join(tmpdir(), 'mete-secrets-'));
after(() => rmSync(root, { recursive: true, force: true }));
mkdirSync(join(root, 'store/db'), { recursive: true });
writeFileSync(join(root, 'store/db/password'), 'p4ss\n');
writeFileSync(join(root, 'outside'), 'no');

const reference = (name: string, key?: string): Secret => ({
  type: 'REFERENCE',
  reference: { name, ...(key === undefined ? {} : { key }) },
});
const resolve = createSecretResolver({
  directory: join(root, 'store'),
  mayUse: ({ principal }, name) => principal !== 'guest' || !name.startsWith('db/'),
});

test('[B96] a reference names a file, or a key in a directory', () => {
  assert.equal(Buffer.from(resolve(reference('db', 'password'), { user: '', principal: 'jobs' })).toString(), 'p4ss\n');
  assert.throws(() => resolve(reference('db'), { user: '', principal: 'jobs' }), /is not a file/);
  assert.throws(
    () => resolve(reference('none'), { user: '', principal: 'jobs' }),
    /secret "none": this agent does not have it/,
  );
  for (const name of ['../outside', '/etc/passwd', 'db/../../outside', '.', '']) {
    assert.throws(() => resolve(reference(name), { user: '', principal: 'jobs' }), /invalid name/, name);
  }
  assert.throws(
    () => resolve(reference('db', 'password'), { user: '', principal: 'guest' }),
    /the principal guest may not use it.*use_secrets/,
  );
  const without = createSecretResolver({ directory: undefined, mayUse: () => true });
  assert.throws(() => without(reference('db'), { user: '', principal: 'jobs' }), /--secret-dir/);
});

test('[B96] a variable has the secret without its final newline', () => {
  const variables = [{ name: 'A', type: 'SECRET', secret: reference('db', 'password') }] as const;
  const command = { environment: { variables: [...variables] } };
  assert.deepEqual(
    variablesOf(command, (secret) => resolve(secret, 'jobs')),
    { A: 'p4ss' },
  );
  assert.throws(() => variablesOf(command), /secret "db": the agent could not resolve it/);
  assert.throws(() => variablesOf(command, () => new Uint8Array([0xff])), /variable "A": its secret is not UTF-8/);
  assert.throws(() => variablesOf(command, () => new Uint8Array([0])), /null bytes/);
});

test('[B96] secret volumes are files outside the sandbox, which end with their container', () => {
  const files = new SecretFiles(join(root, 'memory'));
  const directory = join(root, 'sandbox');
  mkdirSync(directory);
  const container = (containerPath: string): ContainerInfo => {
    const source = { type: 'SECRET', secret: reference('db', 'password') } as const;
    return { type: 'MESOS', volumes: [{ mode: 'RO', containerPath, source }] };
  };
  const create = (containerId: string, path: string): void => {
    files.create({ containerId, directory, user: null }, container(path), (secret) => resolve(secret, 'jobs'));
  };
  create('c1', 'etc/db/password');
  const path = join(directory, 'etc/db/password');
  assert.ok(lstatSync(path).isSymbolicLink());
  assert.equal(readFileSync(path, 'utf8'), 'p4ss\n');
  for (const wrong of ['/etc/passwd', '../x', 'a/../../x', '.']) {
    assert.throws(() => create('c2', wrong), /relative path/);
  }
  symlinkSync(root, join(directory, 'fetched'));
  assert.throws(() => create('c3', 'fetched/token'), /fetched is not a directory/);
  assert.throws(() => create('c4', 'fetched'), /the sandbox has a file of this name/);
  create('c1.1', 'nested');
  new SecretFiles(join(root, 'memory')).sweep(new Set(['c1']));
  assert.ok(existsSync(path) && existsSync(join(directory, 'nested')));
  files.remove('c1.1');
  assert.ok(existsSync(path) && !existsSync(join(directory, 'nested')));
  create('c1.2', 'another');
  for (const containerId of ['c4', 'c3', 'c2', 'c1']) files.remove(containerId);
  assert.ok(!existsSync(path) && !existsSync(join(root, 'memory')));
});
