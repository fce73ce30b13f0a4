/** Where commands find the certificates for the master and its agents. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { accessOf, type ClientFlags, clientOf } from '../../../src/clients/cli/client-flags.js';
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

test('a command prints a warning once, although it connects to the master and to agents', () => {
  const printed: string[] = [];
  const environment = { LIBPROCESS_SSL_ENABLED: '1' };
  const context = commandContext({ environment, err: (line) => void printed.push(line) });
  clientOf({ master: 'm:5050' }, context);
  accessOf({ master: 'm:5050' }, context);
  assert.deepEqual(
    printed.map((line) => line.split(',')[0]),
    ['mete: certificates are not verified'],
  );
});
