/** The audit log: complete lines in a file, through rotations and a full disk, or in the system's log. */
import assert from 'node:assert/strict';
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { auditable, type AuditEntry } from '../../../src/base/audit.js';
import { MeteError } from '../../../src/base/errors.js';
import { openAuditLog } from '../../../src/platform/telemetry/audit-log.js';

const ENTRY: AuditEntry = {
  action: 'UPDATE_WEIGHTS',
  principal: 'ops',
  remote: '10.0.0.1:4000',
  result: 'ok',
  details: { request: { role: 'a' } },
};

function directoryFor(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'mete-audit-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function linesIn(path: string): Record<string, unknown>[] {
  const text = readFileSync(path, { encoding: 'utf8', flag: 'a+' });
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as Record<string, unknown>);
}

/** Records entries until the condition holds. */
async function until(holds: () => boolean, record: () => void): Promise<void> {
  while (!holds()) {
    record();
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

const noLog = (): void => undefined;

test('writes one JSON line for each entry, in a file that only its owner can read', (t) => {
  const path = join(directoryFor(t), 'audit.log');
  const log = openAuditLog(path, 'master', noLog);
  log.record(ENTRY);
  const { details: _details, ...fields } = ENTRY;
  const [{ time, ...line }] = linesIn(path) as [Record<string, unknown>];
  assert.ok(Math.abs(Date.parse(String(time)) - Date.now()) < 60_000);
  assert.deepEqual(line, { process: 'master', request: { role: 'a' }, ...fields });
  assert.equal(statSync(path).mode & 0o777, 0o600);
  log.close();
});

test('continues in a new file after a rotation', async (t) => {
  const path = join(directoryFor(t), 'audit.log');
  const log = openAuditLog(path, 'agent', noLog);
  log.record(ENTRY);
  renameSync(path, `${path}.1`);
  await until(
    () => linesIn(path).length > 0,
    () => log.record(ENTRY),
  );
  const before = linesIn(`${path}.1`).length;
  log.record(ENTRY);
  assert.equal(linesIn(`${path}.1`).length, before);
  log.close();
});

test('keeps entries while the disk is full, and writes them later', async (t) => {
  const path = join(directoryFor(t), 'audit.log');
  symlinkSync('/dev/full', path);
  const warnings: string[] = [];
  const log = openAuditLog(path, 'master', (level, text) => void warnings.push(`${level}: ${text}`));
  for (let index = 0; index < 3; index++) log.record({ ...ENTRY, details: { index } });
  assert.deepEqual(warnings, ['error: failed to write the audit log; entries wait in memory']);
  rmSync(path);
  writeFileSync(path, '');
  await until(
    () => linesIn(path).length > 0,
    () => undefined,
  );
  assert.deepEqual(
    linesIn(path).map(({ index }) => index),
    [0, 1, 2],
  );
  log.close();
});

test('counts what exceeds the memory for entries', async (t) => {
  const path = join(directoryFor(t), 'audit.log');
  symlinkSync('/dev/full', path);
  const log = openAuditLog(path, 'master', noLog);
  for (let i = 0; i < 12; i++) log.record({ ...ENTRY, details: { text: 'x'.repeat(100_000) } });
  rmSync(path);
  writeFileSync(path, '');
  await until(
    () => /ENTRIES_LOST.*\n$/.test(readFileSync(path, 'utf8')),
    () => undefined,
  );
  const lines = linesIn(path);
  assert.deepEqual(
    lines.map(({ action, count }) => count ?? action),
    [...Array<string>(10).fill(ENTRY.action), 2],
  );
  log.close();
});

test('what clients repeat is recorded once in ten minutes', (t) => {
  const path = join(directoryFor(t), 'audit.log');
  let nowMs = 0;
  const log = openAuditLog(path, 'master', noLog, () => nowMs);
  const read: AuditEntry = { ...ENTRY, action: 'READ_FILE', details: { path: '/master/log' } };
  log.recordOnce(read);
  log.recordOnce({ ...read, remote: '10.0.0.1:4001' });
  log.recordOnce({ ...read, remote: '10.0.0.2:4000' });
  log.recordOnce({ ...read, result: 'denied' });
  nowMs = 600_000;
  log.recordOnce(read);
  assert.deepEqual(
    linesIn(path).map(({ remote, result }) => `${remote as string} ${result as string}`),
    ['10.0.0.1:4000 ok', '10.0.0.2:4000 ok', '10.0.0.1:4000 denied', '10.0.0.1:4000 ok'],
  );
  log.close();
});

test('passes lines to the program logger; it is an error if that is missing or cannot send them', async (t) => {
  const directory = directoryFor(t);
  const { PATH } = process.env;
  t.after(() => void (process.env['PATH'] = PATH));
  process.env['PATH'] = directory;
  assert.throws(
    () => openAuditLog('syslog', 'agent', noLog),
    (error) => {
      return error instanceof MeteError && /program logger cannot be started/.test(error.message);
    },
  );
  const program = join(directory, 'logger');
  const output = join(directory, 'output');
  const deaf = '[ "$1" = --version ] && echo logger from util-linux || { echo no /dev/log >&2; exit 1; }';
  writeFileSync(program, `#!/bin/sh\n${deaf}\n`);
  chmodSync(program, 0o755);
  assert.throws(() => openAuditLog('syslog', 'agent', noLog), /nothing receives the system's log \(no \/dev\/log\)/);
  const version = '[ "$1" = --version ] && exit';
  const script = ['#!/bin/sh', version, `echo "[\\"$*\\"]" > ${output}`, `/bin/cat >> ${output}`];
  writeFileSync(program, `${script.join('\n')}\n`);
  chmodSync(program, 0o755);
  const log = openAuditLog('syslog', 'agent', noLog);
  log.record(ENTRY);
  log.close();
  await until(
    () => linesIn(output).length > 1,
    () => undefined,
  );
  const [flags, line] = linesIn(output) as [unknown, Record<string, unknown>];
  assert.deepEqual(flags, ['-t mete-agent -p auth.info']);
  assert.equal(line['action'], 'UPDATE_WEIGHTS');
});

test("entries wait while the system's log is down; those beyond the memory for them are counted", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-syslog-'));
  const { PATH } = process.env;
  t.after(() => {
    process.env['PATH'] = PATH;
    rmSync(directory, { recursive: true, force: true });
  });
  process.env['PATH'] = directory;
  const [up, output] = [join(directory, 'up'), join(directory, 'output')];
  const script = `#!/bin/sh\n[ "$1" = --version ] && exit\n[ -e ${up} ] && /bin/cat >> ${output}\n`;
  writeFileSync(join(directory, 'logger'), script, { mode: 0o755 });
  const errors: string[] = [];
  const log = openAuditLog('syslog', 'master', (_level, text) => void errors.push(text));
  t.after(() => log.close());
  const total = 1500;
  for (let n = 0; n < total; n++) log.record({ ...ENTRY, details: { n, text: 'x'.repeat(1000) } });
  await until(
    () => errors.length > 0,
    () => undefined,
  );
  writeFileSync(up, '');
  await until(
    () => existsSync(output) && readFileSync(output, 'utf8').includes('ENTRIES_LOST'),
    () => undefined,
  );
  const entries = linesIn(output) as { n?: number; count?: number }[];
  const lost = entries.pop()!.count!;
  assert.deepEqual(
    entries.map(({ n }) => n),
    [...Array(total - lost).keys()],
  );
  assert.deepEqual(errors, ['failed to write the audit log; entries wait in memory']);
});

test('the log of the process gets plain fields; an unusable file is an error', () => {
  const lines: unknown[] = [];
  openAuditLog('log', 'master', (level, text, fields) => void lines.push([level, text, fields])).record(ENTRY);
  const { details: _details, ...fields } = ENTRY;
  assert.deepEqual(lines, [['info', 'audit', { request: '{"role":"a"}', ...fields }]]);
  assert.throws(() => openAuditLog('/missing/audit.log', 'master', noLog), /--audit-log .*give a file in an existing/);
});

test('calls are logged without fields that may contain secrets, and not at any length', () => {
  const volume = { id: 'v', source: { secret: { value: 'hunter2' } }, command: { value: 'hunter2' }, at: 5n };
  assert.deepEqual(auditable({ agentId: 'A', volumes: [volume] }), {
    agentId: 'A',
    volumes: [{ id: 'v', source: {}, at: '5' }],
  });
  const spec = { name: 'web', args: ['x'], env: { A: 'b' }, files: [{ text: 'c' }], notify: { url: 'd' } };
  assert.deepEqual(auditable({ spec }), { spec: { name: 'web' } });
  assert.equal(String(auditable({ text: 'x'.repeat(9000) })).length, 2001);
});
