/** All configuration files of users, in all supported encodings and line ends. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { AGENT_SETTINGS } from '../../../src/daemon/settings/agent-settings.js';
import { loadConfig } from '../../../src/daemon/settings/config.js';
import { readCredential, readCredentials, readSecret } from '../../../src/platform/settings/credentials.js';
import { MASTER_SETTINGS } from '../../../src/daemon/settings/master-settings.js';
import { parseWhitelist, watchWhitelist } from '../../../src/master/shell/whitelist.js';
import { REJECTED_FORMS, SAVED_FORMS } from '../../base/saved-forms.js';

const silent = (text: string): never => assert.fail(text);
const master = (flags: Record<string, unknown>, file?: string): unknown => loadConfig(MASTER_SETTINGS, flags, {}, file);
const agent = (flags: Record<string, unknown>): unknown => loadConfig(AGENT_SETTINGS, flags, {}, undefined);

const hostsOf = (path: string): Promise<readonly string[] | null> =>
  new Promise((resolve, reject) => {
    const watch = watchWhitelist(path, resolve, reject);
    watch.stop();
  });

/** File types: a text and its parser. */
const VALUE_TYPES: Readonly<Record<string, readonly [text: string, read: (path: string) => unknown]>> = {
  settings: ['{\n  "cluster": "Jörg",\n  "offer_timeout": "5s"\n}\n', (path) => master({}, path)],
  acls: [
    '{"permissive": false,\n "run_tasks": [{"principals": {"values": ["jörg"]}, "users": {"type": "ANY"}}]}\n',
    (path) => master({ acls: path }),
  ],
  'acls, with file://': ['{"permissive": false}', (path) => master({ acls: `file://${path}` })],
  credentials: [
    '{"credentials": [\n {"principal": "jörg", "secret": "größe"}]}',
    (path) => readCredentials(path, '--credentials', silent),
  ],
  'credentials in lines': ['jörg größe\ndev x\n', (path) => readCredentials(path, '--credentials', silent)],
  'one credential': ['jörg größe\n', (path) => readCredential(path, '--credential', silent)],
  'a secret': ['größe\n', (path) => readSecret(path, '--secret-file', silent)],
  attributes: ['rack:größe\ncores:4\n', (path) => agent({ attributes: `file://${path}` })],
  resources: ['cpus:4;mem:512\n', (path) => agent({ resources: `file://${path}` })],
  'resources in JSON': [
    '[{"name": "cpus", "type": "SCALAR", "scalar": {"value": 4}}]\n',
    (path) => agent({ resources: `file://${path}` }),
  ],
  'address of the master': ['10.0.0.1:5050\n', (path) => agent({ master: `file://${path}` })],
  'servers that elect it': ['zk://10.0.0.1:2181/mete\n', (path) => master({ zk: `file://${path}` })],
  whitelist: ['first.example\nsecond.example\n', hostsOf],
};

test('reads each file type in all saved forms with the same result, and rejects other encodings', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-saved-'));
  const path = join(directory, 'file');
  const resultOf = async (bytes: Buffer, read: (path: string) => unknown): Promise<unknown> => {
    await writeFile(path, bytes, { mode: 0o600 });
    return read(path);
  };
  try {
    for (const [kind, [text, read]] of Object.entries(VALUE_TYPES)) {
      const expected = await resultOf(Buffer.from(text), read);
      for (const [form, save] of Object.entries(SAVED_FORMS)) {
        assert.deepEqual(await resultOf(save(text), read), expected, `${kind}, ${form}`);
      }
      for (const [form, save] of Object.entries(REJECTED_FORMS)) {
        await assert.rejects(
          resultOf(save(`${text}\nñandú`), read),
          /"[^"]+": it is not UTF-8.*iconv/s,
          `${kind}, ${form}`,
        );
      }
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('reads the ways in which people write a whitelist', () => {
  const hosts = ['10.0.0.1', 'fe80::1', 'host1', 'host2.example'];
  const texts = [
    'host1\nhost2.example\n10.0.0.1\nfe80::1\n',
    'HOST1, Host2.example, 10.0.0.1, fe80::1',
    '# agents\nhost1:5051  # first\nhost2.example:5051\n\n10.0.0.1:5051\n[fe80::1]:5051\n',
    '"host1";"host2.example";"10.0.0.1";"fe80::1"\r\n',
  ];
  for (const text of texts) assert.deepEqual(parseWhitelist(text), hosts, text);
  assert.deepEqual(['', '# none\n', '*', '# all\n*\n'].map(parseWhitelist), [[], [], null, null]);
});

test('the parsers return the values of the texts', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-saved-'));
  const path = join(directory, 'file');
  const save = SAVED_FORMS['UTF-8 with a byte order mark']!;
  const written = (kind: string): string => (writeFileSync(path, save(VALUE_TYPES[kind]![0]), { mode: 0o600 }), path);
  try {
    assert.deepEqual(await hostsOf(written('whitelist')), ['first.example', 'second.example']);
    assert.equal(readSecret(written('a secret'), '--secret-file', silent), 'größe');
    const { attributes } = loadConfig(AGENT_SETTINGS, { attributes: `file://${written('attributes')}` }, {}, undefined);
    assert.deepEqual(attributes, [
      { name: 'rack', type: 'TEXT', text: 'größe' },
      { name: 'cores', type: 'SCALAR', value: 4 },
    ]);
    const { cluster, offerTimeoutMs } = loadConfig(MASTER_SETTINGS, {}, {}, written('settings'));
    assert.deepEqual([cluster, offerTimeoutMs], ['Jörg', 5000]);
  } finally {
    rmSync(directory, { recursive: true });
  }
});
