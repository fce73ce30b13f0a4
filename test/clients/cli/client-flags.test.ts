/** Where commands find the certificates for the master and its agents. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { accessOf, type ClientFlags, clientOf } from '../../../src/clients/cli/client-flags.js';
import { configOf } from '../../../src/clients/cli/settings-flags.js';
import { RUN_SETTINGS } from '../../../src/daemon/settings/run-settings.js';
import { meteIn } from './run-mete.js';
import { commandContext } from '../../builders.js';

function accessIn(environment: Record<string, string>, flags: ClientFlags = {}): ReturnType<typeof accessOf> {
  return accessOf(flags, commandContext({ environment }));
}

test('agents are connected to with TLS if the master is, whatever names it', () => {
  assert.equal(accessIn({ METE_MASTER: 'm:5050' }).tls, null);
  assert.equal(accessIn({ METE_MASTER: 'https://m:5050' }).tls?.verify, 'server');
  assert.equal(accessIn({}, { master: 'https://m:5050' }).tls?.verify, 'server');
});

test('--tls-verify applies to the master of a context', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-flags-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const environment = { XDG_CONFIG_HOME: directory };
  await meteIn({ environment }, 'context', 'set', 'lab', '--master', 'https://m:5050');
  assert.equal(accessIn(environment).tls?.verify, 'server');
  assert.equal(accessIn(environment, { tlsVerify: 'none' }).tls?.verify, 'none');
});

/** The paths of files with these contents, in a folder that lasts for the test. */
function filesWith(t: TestContext, mode: number, ...texts: string[]): string[] {
  const directory = mkdtempSync(join(tmpdir(), 'mete-flags-'));
  t.after(() => rmSync(directory, { recursive: true }));
  return texts.map((text, i) => {
    const path = join(directory, String(i));
    writeFileSync(path, text);
    chmodSync(path, mode);
    return path;
  });
}

test('a command prints a warning once, although it connects to the master and to agents', (t) => {
  const printed: string[] = [];
  const [credential] = filesWith(t, 0o644, 'ann s1');
  const context = commandContext({ environment: {}, err: (line) => void printed.push(line) });
  clientOf({ master: 'm:5050', credential }, context);
  accessOf({ master: 'm:5050', credential }, context);
  assert.equal(printed.length, 1);
  assert.match(printed[0]!, /is accessible to others/);
});

test('flags that name another credential win over METE_CREDENTIAL', (t) => {
  const [ofOps, secretFile] = filesWith(t, 0o600, 'ops s1', 's2');
  const environment = { METE_MASTER: 'm:5050', METE_CREDENTIAL: ofOps! };
  const ann = { principal: 'ann', secretFile };
  assert.deepEqual(accessIn(environment, ann).credential, { principal: 'ann', secret: 's2' });
  assert.equal(accessIn(environment, { principal: 'ann' }).credential, null);
  assert.deepEqual(accessIn(environment, { principal: 'ops' }).credential, { principal: 'ops', secret: 's1' });
  assert.equal(configOf(RUN_SETTINGS, ann, commandContext({ environment })).credential, undefined);
});
