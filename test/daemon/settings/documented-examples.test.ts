/** The JSON examples of the pages about security and deployment are accepted as they stand there. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readAcls } from '../../../src/authorizer/acls.js';
import { loadConfig } from '../../../src/daemon/settings/config.js';
import { MASTER_SETTINGS } from '../../../src/daemon/settings/master-settings.js';
import { projectFiles } from '../../tidy/sources.js';

const PAGES = ['teams', 'authorization', 'task-users', 'rate-limits', 'audit-log', 'tls', 'deploy'];

/** Each example with its line. */
function examplesOf(path: string): { readonly place: string; readonly json: string }[] {
  const [page] = projectFiles(new RegExp(`^${path.replaceAll('.', '\\.')}$`));
  return [...page!.text.matchAll(/^```json\n(.*?)^```$/gms)].map(({ index, 1: json = '' }) => {
    return { place: `${path}:${page!.text.slice(0, index).split('\n').length}`, json };
  });
}

function readsAsSettings(content: string): void {
  const directory = mkdtempSync(join(tmpdir(), 'mete-examples-'));
  try {
    const file = join(directory, 'settings.json');
    writeFileSync(file, content);
    loadConfig(MASTER_SETTINGS, {}, {}, file, assert.fail);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** What an example is, by the text that begins it. An example of another kind needs a line here. */
const KINDS: readonly (readonly [begin: RegExp, check: (json: string) => void])[] = [
  [/^\{\s*"(permissive|manage_jobs|operators|set_priorities|read_jobs)"/, (json) => void readAcls(JSON.parse(json))],
  [/^\{"limits"/, (json) => readsAsSettings(`{"rate_limits": ${json}}`)],
  // Entries of the audit log.
  [
    /^\{"time"/,
    (json) =>
      json
        .trim()
        .split('\n')
        .forEach((line) => void JSON.parse(line)),
  ],
];

test('the examples of ACLs and settings in the documentation are valid', () => {
  const examples = PAGES.flatMap((page) => examplesOf(`docs/operate/${page}.md`));
  for (const { place, json } of examples) {
    const [, check] = KINDS.find(([begin]) => begin.test(json)) ?? [];
    assert.ok(check !== undefined, `${place}: an example of an unknown kind; add it to KINDS`);
    assert.doesNotThrow(() => check(json), place);
  }
  for (const [begin] of KINDS) {
    assert.ok(
      examples.some(({ json }) => begin.test(json)),
      `no example begins with ${begin}`,
    );
  }
});

test('docs/examples/acls.json is valid', () => {
  const text = readFileSync(new URL('../../../docs/examples/acls.json', import.meta.url), 'utf8');
  assert.doesNotThrow(() => readAcls(JSON.parse(text)));
});

test('the rule for secrets in docs/operate/task-users.md is valid', () => {
  const [page] = projectFiles(/^docs\/operate\/task-users\.md$/);
  const rules = [...page!.text.matchAll(/`(\{"principals": [^`]+)`/g)].map(([, rule = '']) => rule);
  assert.equal(rules.length, 1);
  readAcls({ use_secrets: rules.map((rule) => JSON.parse(rule) as unknown) });
});
