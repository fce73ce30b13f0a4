/** Credentials in a named folder are sent only if the user names them, too. */
import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { gatherInputs } from '../../../../src/framework/modules/shell/inputs.js';
import { readTree } from '../../../../src/framework/task/shell/local-tree.js';
import { temporaryFolder } from '../../../jobs/shell/store/stores.js';

const KEY = `-----BEGIN ${'PRIVATE'} KEY-----\nMIIEvQ\n`;

function projectWith(t: TestContext, files: Record<string, string>): string {
  const folder = temporaryFolder(t);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

function sentFiles(base: string, ...paths: string[]): string[] {
  const entries = [...readTree(paths.map((path) => ({ field: '--file', path, base })))];
  return entries.filter(({ kind }) => kind === 'file').map(({ name }) => name);
}

test('one error lists all credentials of a folder, and each of its two fixes works', (t) => {
  const secrets = ['.env', '.npmrc', 'deploy/server.txt', 'mete-certs/m1/master.json', 'prod.env'];
  const folder = projectWith(t, {
    'main.txt': '',
    '.env': 'A=1',
    '.npmrc': '//registry.example.org/:_authToken=abc\n',
    'deploy/server.txt': KEY,
    'mete-certs/m1/master.json': '{}',
    'prod.env': 'A=1',
  });
  const listed = new RegExp(`5 files may hold credentials: ${secrets.map((name) => `\\S*${name}`).join(', ')};`);
  assert.throws(() => sentFiles(folder, '.'), {
    code: 'INVALID_ARGUMENT',
    message: listed,
    hint: /name it.*\.meteignore/,
  });

  assert.deepEqual(sentFiles(folder, '.', ...secrets).sort(), [...secrets, 'main.txt'].sort());

  writeFileSync(join(folder, '.meteignore'), secrets.join('\n'));
  assert.deepEqual(sentFiles(folder, '.'), ['.meteignore', 'main.txt']);
});

test('installed packages, templates and settings without a login are no credentials', (t) => {
  const files = {
    '.env.example': '',
    'example.env': '',
    '.env/lib/site-packages/tls/test.key': KEY,
    '.env/pyvenv.cfg': '',
    '.npmrc': 'registry=https://example.org:8443/\n//example.org/:_authToken=${TOKEN}\n; _password=old\n',
    '.yarnrc.yml': 'nodeLinker: pnp\nnpmAuthToken: "${TOKEN}"\n',
    'node_modules/tls/.env': '',
    'node_modules/tls/test.pem': KEY,
  };
  assert.deepEqual(sentFiles(projectWith(t, files), '.').sort(), Object.keys(files).sort());
});

test('the files that pip has recorded are no credentials, but others beside them are', (t) => {
  const base = temporaryFolder(t);
  for (const folder of ['lib', 'lib-1.0.dist-info']) mkdirSync(join(base, folder));
  writeFileSync(join(base, 'lib-1.0.dist-info/RECORD'), 'lib/test.p12,sha256=x,1\r\n');
  writeFileSync(join(base, 'lib/test.p12'), 'x');
  const read = (path: string): unknown => [...readTree([{ field: '--file', path, base }])];
  for (const path of ['.', 'lib']) read(path);

  for (const name of ['.env', 'lib/own.p12']) writeFileSync(join(base, name), 'x');
  assert.throws(() => read('.'), { reason: /^2 files may hold credentials/ });
});

test('a folder that can be sent alone can also be named beside the folder around it', (t) => {
  const base = temporaryFolder(t);
  mkdirSync(join(base, '.aws'));
  writeFileSync(join(base, '.aws/config'), 'x');
  const read = (...paths: string[]): unknown => [...readTree(paths.map((path) => ({ field: '--file', path, base })))];
  assert.throws(() => read('.'), /may hold credentials/);
  read('.', '.aws');
});

test('a link hides no credentials, not even among the packages', (t) => {
  const folder = projectWith(t, { 'app/node_modules/.keep': '', 'lib/.env': '', 'home/.netrc': '' });
  symlinkSync('../../lib', join(folder, 'app/node_modules/lib'));
  symlinkSync('../home/.netrc', join(folder, 'app/login'));
  assert.throws(() => sentFiles(folder, 'app'), /2 files may hold credentials: \S*app\/login, \S*lib\/\.env;/);
});

test('the inputs of a module have the same rule', async (t) => {
  const folder = projectWith(t, { 'a.txt': 'a', id_rsa: '' });
  const gather = (...words: string[]) => gatherInputs(words, 1, () => undefined);
  await assert.rejects(gather(folder), /1 file may hold credentials: \S*id_rsa;/);
  assert.equal((await gather(folder, join(folder, 'id_rsa'))).length, 2);
});
