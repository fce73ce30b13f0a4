/**
 * `mete replay` on the journal of a real master: two agents, two jobs of different roles that compete, and a command
 * that is interrupted (test/journals).
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runCli } from '../../../src/clients/cli/program.js';
import { stepThrough } from '../../../src/clients/cli/replay/step-journal.js';
import { chooseEngine } from '../../../src/allocator/native/create-engine.js';
import { openReplay } from '../../../src/sim/replay/journal-replay.js';
import { createReplayStepper } from '../../../src/sim/replay/replay-stepper.js';

const journal = fileURLToPath(new URL('../../journals/two-jobs.journal', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'mete-replay-cli-'));
after(() => {
  rmSync(folder, { recursive: true });
});

async function replay(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  const out: string[] = [];
  const err: string[] = [];
  const code = await runCli(['replay', ...args], {
    out: (line) => void out.push(line),
    err: (line) => void err.push(line),
    write: (piece) => void out.push(String(piece)),
    writeErr: (piece) => void out.push(String(piece)),
    terminal: { isTerminal: false, columns: 80 },
    environment: { METE_ENGINE: 'typescript' },
    self: { execPath: process.execPath, args: [] },
    bench: () => Promise.resolve(0),
  });
  return { code, out: out.join('\n'), err: err.join('\n') };
}

test('shows an event with its effects and state changes', async () => {
  const { out } = await replay(journal, '--from-event', '105', '--to-event', '107');
  assert.equal(
    out,
    `#105  15.241s  mete-execute-sleeper -> master  ACCEPT O9 launching sleeper
    master -> S1  RUN_TASK sleeper cpus:1;mem:128
  ~ agent S1: free - => free disk:1000;mem:384;ports:[31000-32000]
  + task mete-execute-sleeper/sleeper: TASK_STAGING, on S1, cpus:1;mem:128
  - offer O9: to mete-execute-sleeper, on S1, cpus:1;disk:1000;mem:512;ports:[31000-32000]
#106  15.241s  mete-execute-sleeper -> master  DECLINE O10 refuse 5s
  ~ agent S0: free - => free cpus:2;disk:1000;mem:1024;ports:[31000-32000]
  - offer O10: to mete-execute-sleeper, on S0, cpus:2;disk:1000;mem:1024;ports:[31000-32000]
#107  15.241s  mete-execute-sleeper -> master  SUPPRESS
  ~ framework mete-execute-sleeper: suppressed - => suppressed *`,
  );
});

test('shows the state at a time and the next event', async () => {
  const { out } = await replay(journal, '--at', '16.5secs');
  const lines = out.split('\n');
  assert.ok(lines.includes('weight of ads: 2'), out);
  assert.ok(lines.includes('task mete-execute-sleeper/sleeper: TASK_RUNNING, on S1, cpus:1;mem:128'), out);
  assert.equal(lines.filter((line) => line.startsWith('#')).length, 1);
  assert.match((await replay(journal, '--at', '0secs')).out, /^the cluster is empty\n#1 /);
  assert.match((await replay(journal, '--at', 'noon')).err, /--at "noon": it is not a duration/);
  assert.match((await replay(journal, '--at', '2026-99-01')).err, /--at "2026-99-01": it is not a date; write 2026-/);
  const late = await replay(journal, '--from-event', '500');
  assert.equal(late.out, 'no further events: the journal has 118');
});

test('steps forward, to the next offers and back by keys', async () => {
  const { factory } = chooseEngine('typescript');
  const out: string[] = [];
  const shown = async (...keys: string[]): Promise<string[]> => {
    out.length = 0;
    const pressed = (async function* () {
      for (const key of keys) yield await Promise.resolve(key);
    })();
    await stepThrough({
      open: () => createReplayStepper(openReplay(journal, factory)),
      keys: pressed,
      out: (line) => void out.push(line),
    });
    return out.filter((line) => line.startsWith('#')).map((line) => /^#(\d+)/.exec(line)![1]!);
  };
  assert.deepEqual(await shown('n', ' ', 'b', '\r', 'q', 'n'), ['1', '2', '3', '2', '3']);
  assert.deepEqual(await shown('o', 'o', 'b'), ['1', '22', '30', '29']);
  await shown('o', 's');
  assert.ok(out.some((line) => line.startsWith('offer O0: to mete-pi for web, on S1')));
  assert.match((await shown('?'), out.at(-1)!), /^Enter: next event/);
});

test('writes digests and reports the first interval that differs', async () => {
  const file = join(folder, 'digests');
  assert.match((await replay(journal, '--digests', file, '--every', '20')).out, /^7 digests of 118 events are in /);
  assert.match((await replay(journal, '--every', '20')).err, /--every 20: .*add --digests FILE/);
  assert.match((await replay(journal, '--against', file)).out, /are identical in all 118 events$/);
  const lines = readFileSync(file, 'utf8').split('\n');
  writeFileSync(file, lines.map((line) => (line.startsWith('60 ') ? line.replace(/ \w/, ' x') : line)).join('\n'));
  const parted = await replay(journal, '--against', file);
  assert.match(parted.out, /^they differ between events 41 and 60: the effects\n.*--from-event 41 --to-event 60$/);
  assert.equal(parted.code, 1);
});

test('exports the tasks of a journal as a trace', async () => {
  const file = join(folder, 'jobs.csv');
  const { out } = await replay(journal, '--export', file);
  assert.match(out, /^exported 11 tasks to .*jobs\.csv; simulate them on the same agents with all policies:$/m);
  const agents = "--agents '1*cpus:2;mem:1024' --agents '1*cpus:1;mem:512'";
  assert.ok(out.includes(`\nmete sim trace ${file} ${agents} --compare\n`), out);
  assert.match(out, /^not exported: resources of executors \(10\)$/m);
  assert.match(readFileSync(file, 'utf8'), /^submit,start,finish,user,task,cpu,mem\n8\.073,/);
});

test('reports a file that is not writable', async () => {
  for (const flag of ['--export', '--digests']) {
    const { err, code } = await replay(journal, flag, '/no/such/place');
    assert.match(err, new RegExp(`${flag} "/no/such/place": cannot write the file .*; use another file$`));
    assert.equal(code, 64);
  }
});

test('compares engines and journals; rejects contradictory flags', async (t) => {
  assert.match((await replay(journal, '--against', journal)).out, /are identical in all \d+ events$/);
  assert.match((await replay(journal, '--step', '--diff', 'native,typescript')).err, /diff step.*cannot be combined/);
  assert.match((await replay(journal, '--diff', 'typescript')).err, /--diff "": unknown engine/);
  const own = fileURLToPath(import.meta.url);
  assert.match((await replay(journal, '--against', own)).err, /it is neither a journal nor a file of digests; give a/);
  if (chooseEngine('auto').name !== 'native') {
    t.diagnostic('no native engine here');
    return;
  }
  const { out } = await replay(journal, '--diff', 'native,typescript');
  assert.equal(out, 'native and typescript are identical in all 118 events');
});

test('explains why offers were made or not', async () => {
  const offer = await replay(journal, '--explain', 'O3');
  const what = 'S1 cpus:1;disk:1000;mem:480;ports:[31000-32000]';
  assert.equal(
    offer.out,
    `O3: ${what} to mete-pi-2 for ads, by event #44 at 10.244s
considered for S1, smallest share first:
  mete-pi-2 for ads: offered
  not considered: mete-pi for web: it has suppressed offers`,
  );
  const framework = await replay(journal, '--explain', 'mete-pi', '--at', '9secs');
  assert.equal(
    framework.out,
    `mete-pi in the allocation of event #30 at 9.893s
  for web, S0: it declined these resources, and its filter is still active
  for web, S1: offered`,
  );
  assert.match((await replay(journal, '--explain', 'nobody')).err, /no allocation has this offer or framework/);
});
