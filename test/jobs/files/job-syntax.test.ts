/** Job files in YAML and JSON: values, places in errors, local files, and the JSON Schema. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { Compile } from 'typebox/compile';
import { parseAllDocuments, stringify } from 'yaml';
import { readLocal, withOwnFiles } from '../../../src/clients/cli/jobs/files/applied-files.js';
import { readJobFile } from '../../../src/jobs/files/job-file.js';
import { parseJobText } from '../../../src/jobs/files/job-syntax.js';
import { type JobSpec, jobSpec } from '../../../src/protocol/messages/job.js';
import { nodeOf } from '../../../src/protocol/schema/shape.js';
import { mete } from '../../clients/cli/run-mete.js';
import { blocksOf } from '../../e2e/page.js';
import fc from '../../property.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-job-syntax-'));
after(() => rmSync(directory, { recursive: true }));

async function read(text: string, name = 'a.yaml'): Promise<readonly JobSpec[]> {
  writeFileSync(join(directory, name), text);
  return Promise.all((await readJobFile(join(directory, name), readLocal)).jobs.map(withOwnFiles));
}

test('numbers and booleans stay as written where a text is expected', async () => {
  const [job] = await read('name: 007\nargs: [sleep, 1e3, true]\nenv: {V: 1.10, 0x1: no}\ncount: 2\n');
  assert.deepEqual(job, { name: '007', args: ['sleep', '1e3', 'true'], env: { V: '1.10', '0x1': 'no' }, count: 2 });
});

test('the same holds in JSON', async () => {
  const [job] = await read('{"name": 7, "args": ["a\\" 1", 1e3, true], "env": {"V": 1.10}, "count": 2}', 'a.json');
  assert.deepEqual(job, { name: '7', args: ['a" 1', '1e3', 'true'], env: { V: '1.10' }, count: 2 });
});

test('YAML that would lose a part of a command is refused', async () => {
  const cases = [
    ['command: ! grep -q ERROR log', /drop the !/],
    ['args: [test, ! -e, x]', /drop the !/],
    ['command: &>log make', /drop &>log/],
    ['command: echo "a # b"', /drop # b" as a comment/],
    ["command: x\nhealth:\n  type: command\n  command: grep ' #' file", /drop #' file as a comment/],
    ['args:\n  - echo\n  - issue #12', /drop #12 as a comment/],
    ['command: make \\\n  all', /line break after a backslash/],
    ['command: >\n  make \\\n  all', /line break after a backslash/],
  ] as const;
  for (const [text, error] of cases) await assert.rejects(read(`name: a\n${text}\n`), error, text);

  const kept = [
    ['command: "! grep x"', '! grep x'],
    ["command: &run echo 'a' # it's a comment", "echo 'a'"],
    ['command: echo ${#x} a#b', 'echo ${#x} a#b'],
    ['command: |\n  make \\\n  all # x', 'make \\\nall # x\n'],
    ['command: >\n  make \\\n    all', 'make \\\n  all\n'],
  ] as const;
  for (const [text, command] of kept) assert.equal((await read(`name: a\n${text}\n`))[0]?.command, command);
});

test('documents, lists and merges give several jobs, also with many aliases', async () => {
  const others = Array.from({ length: 500 }, (_, i) => `- {name: j${i}, <<: *a}\n`).join('');
  const jobs = await read(`---\n- &a {name: a, command: x}\n${others}---\nid: /web\ncmd: y\nports: [0]\n---\n`);
  assert.deepEqual([jobs.length, jobs[500], jobs[501]?.name], [502, { name: 'j499', command: 'x' }, 'web']);
});

test('errors name line and column', async () => {
  const cases: readonly (readonly [name: string, text: string, error: RegExp])[] = [
    ['a.yaml', 'name: a\ncommand: x\nhealth:\n  type: tcp\n  intervall: 2s\n', /a\.yaml:5:3: unknown field; did you/],
    ['a.yaml', 'name: a\ncommand: x\n---\nname: b\ncommand: x\nenv:\n  A.B: []\n', /a\.yaml:7:3 in job b: it is not a/],
    ['a.yaml', '- {name: a, command: x}\n- {command: x, name: a}\n', /a\.yaml:2:16: two jobs/],
    ['a.yaml', 'name: a\nschedule: */5 * * * *\n', /a\.yaml:2:\d+.*in quotes/],
    ['a.yaml', 'name: a\ncommand: !run x\n', /a\.yaml:2:10.*Unresolved tag/],
    ['a.yaml', 'name: a\ncount: 1\ncount: 2\n', /a\.yaml:3:1.*count is repeated/],
    ['a.yaml', 'name: a\ncommand: x\nfiles:\n  - missing.txt\n', /"missing.txt": at .*a\.yaml:4:5: ENOENT/],
    ['a.yaml', '# nothing\n', /it is empty/],
    ['a.json', '[{"name": "a",\n\t"command": "x", "count": "2"}]', /a\.json:2:18 in job a: it is not an integer/],
    ['a.json', '{"apps": [\n{"id": "a", "cmd": "x",\n "mem": "1G"}]}', /a\.json:3:2: it is not a number/],
    ['a.json', '{"env": {"A": "\\":{", \n"\\u0041": ""}}', /a\.json:2:1.*A is repeated/],
    ['a', '{"name": "a",\n  // note\n "command": "x"}', /a:2:3": it is not JSON/],
    ['a', '{"args": ["a",\n]}', /a:2:1": it is not JSON/],
  ];
  for (const [name, text, error] of cases) await assert.rejects(read(text, name), error, text);
});

test('aliases that loop or multiply are refused', async () => {
  await assert.rejects(read('&a {name: a, env: *a}'), /nested/);
  const levels = Array.from({ length: 20 }, (_, i) => `- &a${i + 1} [${`*a${i}, `.repeat(9)}]\n`);
  await assert.rejects(read(`- &a0 ${'x'.repeat(1000)}\n${levels.join('')}`), /expands/);
});

test('any value is read back from JSON and from YAML', async () => {
  const valueOf = (name: string, text: string): unknown => parseJobText(name, text, nodeOf(jobSpec)).value;
  await fc.assert(
    fc.property(fc.jsonValue(), (inner) => {
      const text = JSON.stringify({ inner });
      const value: unknown = JSON.parse(text);
      assert.deepEqual(valueOf('a.json', text), value);
      assert.deepEqual(valueOf('a.yaml', stringify(value, { defaultKeyType: 'QUOTE_DOUBLE' })), value);
    }),
  );
});

test('the example of the manual sends its local files, and matches the schema', async () => {
  for (const name of ['public', 'tools']) mkdirSync(join(directory, name));
  const page = '<p>'.repeat(5000);
  writeFileSync(join(directory, 'public/index.html'), page);
  writeFileSync(join(directory, 'server.js'), 'serve()');
  writeFileSync(join(directory, 'tools/backup.sh'), 'tar', { mode: 0o755 });
  const [example = ''] = blocksOf('run/job-files.md', 'Jobs with files');
  const [web, backup] = await read(example);
  const [server, compressed] = web!.files!;
  assert.deepEqual(server, { name: 'server.js', text: 'serve()' });
  assert.deepEqual([compressed!.name, compressed!.extract], ['public/index.html.gz', true]);
  assert.equal(String(gunzipSync(Buffer.from(compressed!.base64!, 'base64'))), page);
  assert.deepEqual(backup!.files, [{ name: 'backup.sh', text: 'tar', executable: true }]);

  const schema = Compile(JSON.parse((await mete('apply', '--schema')).out) as object);
  const written = parseAllDocuments(example).map((document) => document.toJS() as object);
  assert.ok(schema.Check(written) && schema.Check({ $schema: 'x', ...web }));
  for (const wrong of [{ count: '1' }, { restart: 'yes' }, { comand: 'x' }, { files: [{ path: 'a', text: '' }] }]) {
    assert.ok(!schema.Check({ name: 'a', command: 'x', ...wrong }), JSON.stringify(wrong));
  }
});

test('a local archive is sent as it is', async () => {
  writeFileSync(join(directory, 'a.tar'), 'x'.repeat(5000));
  const [job] = await read('{$schema: s, name: a, command: x, files: [{path: a.tar, extract: true}]}');
  assert.deepEqual(job, { name: 'a', command: 'x', files: [{ name: 'a.tar', text: 'x'.repeat(5000), extract: true }] });
});

test('the size of a job counts bytes, and an ambiguous time zone is refused', async () => {
  await read(`{name: a, command: ${'\u5b57'.repeat(87_000)}}`);
  await assert.rejects(read(`{name: a, command: ${'\u5b57'.repeat(88_000)}}`), /more than 262144 bytes/);
  const inZone = (zone: string): Promise<unknown> =>
    read(`{name: a, command: x, schedule: 0 9 * * *, timezone: ${zone}}`);
  await inZone('Europe/London');
  await assert.rejects(inZone('bst'), /"bst": at .*ambiguous, and would mean Asia\/Dhaka/);
});

test('a list under the key jobs is refused with the fix', async () => {
  await assert.rejects(read('jobs: [{name: a, command: x}]'), /"jobs".*write the list of jobs alone/);
});

test('a job file sends credentials that it names beside their folder', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-named-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, '.env'), 'A=1');
  const namesOf = async (files: string): Promise<string[] | undefined> => {
    writeFileSync(join(folder, 'job.yaml'), `name: a\ncommand: x\nfiles: ${files}\n`);
    const { jobs } = await readJobFile(join(folder, 'job.yaml'), readLocal);
    return (await withOwnFiles(jobs[0]!)).files?.map(({ name }) => name);
  };

  await assert.rejects(namesOf('[.]'), { reason: /may hold credentials/, hint: /name it in files, too/ });
  for (const files of ['[., .env]', '[{path: .env}, .]']) assert.deepEqual(await namesOf(files), ['.env', 'job.yaml']);
});
