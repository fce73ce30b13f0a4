/** Comparison of masters: finds the first event at which they differ, in effects or only in the state. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import type { MasterEvent } from '../../src/master/core/events.js';
import { createJournal } from '../../src/platform/runner/journal.js';
import { openJournal } from '../../src/platform/runner/journal-reader.js';
import { compareEngines, compareJournals } from '../../src/sim/replay/compare.js';
import { compareDigests } from '../../src/sim/replay/digests.js';
import { exportTrace } from '../../src/sim/replay/export-trace.js';
import { exportScenario } from '../../src/sim/replay/export.js';
import { runScript } from '../../src/sim/scenarios/script.js';
import { type JournalReplay, openReplay, type Step } from '../../src/sim/replay/journal-replay.js';
import { simulateWorkload } from '../../src/sim/workloads/simulate-workload.js';
import { openTrace } from '../../src/sim/workloads/trace-workload.js';

const journal = fileURLToPath(new URL('../journals/two-jobs.journal', import.meta.url));
const { factory } = chooseEngine('typescript');
const folder = mkdtempSync(join(tmpdir(), 'mete-journals-'));
after(() => {
  rmSync(folder, { recursive: true });
});

/** A master that deviates at a certain event. */
function wrongTrack(wrong: (step: Step, replay: JournalReplay) => Step): JournalReplay {
  const replay = openReplay(journal, factory);
  const next = replay.next.bind(replay);
  replay.next = () => {
    const step = next();
    return step === null ? null : wrong(step, replay);
  };
  return replay;
}

test('different effects are reported with both sides and the path', () => {
  const wrong = (step: Step): Step => {
    const effects = step.effects.map((effect) => {
      if (step.number !== 24 || effect.type !== 'Send' || effect.message.type !== 'RUN_TASK') return effect;
      return { ...effect, message: { ...effect.message, task: { ...effect.message.task, name: 'other' } } };
    });
    return { ...step, effects };
  };
  const { difference } = compareEngines(() => [openReplay(journal, factory), wrongTrack(wrong)]);
  assert.deepEqual([difference?.number, difference?.what], [24, 'effects']);
  assert.match(difference!.places.join('\n'), /^\[0\]\.message\.task\.name: "pi 0-600000", "other"$/);
  assert.match(difference!.sides[1].join('\n'), /ACCEPT O0 launching 1 .*\n {2}master -> S1 {2}RUN_TASK 1 /);
});

test('a different state is traced to its first event', () => {
  const wrong = (step: Step, { state }: JournalReplay): Step => {
    if (step.number === 61) (state.counters as unknown as Record<string, unknown>)['wrong'] = 1;
    return step;
  };
  const { difference } = compareEngines(() => [openReplay(journal, factory), wrongTrack(wrong)]);
  assert.deepEqual([difference?.number, difference?.what], [61, 'state']);
  assert.deepEqual(difference?.places, ['counters.wrong: nothing, 1']);
});

test('two journals are compared by messages and effects, not by times', () => {
  const rewritten = (name: string, change: (event: MasterEvent) => MasterEvent | null): string => {
    const path = join(folder, name);
    const reader = openJournal<MasterEvent>(journal);
    const writer = createJournal<MasterEvent>({ path, header: reader.header, sync: 'never' });
    reader.eachTurn((events) => {
      for (const event of events) {
        const changed = change(event);
        if (changed !== null) writer.append(changed);
      }
    });
    writer.close();
    reader.close();
    return path;
  };
  const compare = (path: string) => compareJournals(openReplay(journal, factory), openReplay(path, factory)).difference;
  assert.equal(compare(rewritten('later', (event) => ({ ...event, at: event.at + 1 }))), null);
  const without = compare(
    rewritten('without', (event) => {
      return event.type === 'MessageReceived' && event.message.type === 'SUPPRESS' ? null : event;
    }),
  );
  assert.deepEqual([without?.number, without?.what], [33, 'event']);
  assert.match(without!.sides[0][0]!, /SUPPRESS$/);
  assert.match(without!.sides[1][0]!, /STATUS_UPDATE 2 TASK_RUNNING/);
});

test('digests with only another state encoding differ from the start; effects take precedence', () => {
  const old = ['head', '0 - a', '10 x b', '20 y c'];
  assert.equal(compareDigests(old, old), null);
  assert.deepEqual(compareDigests(old, ['head', '0 - A', '10 x B', '20 y C']), { from: 0, to: 0, what: 'state' });
  assert.deepEqual(compareDigests(old, ['head', '0 - A', '10 x B', '20 z C']), { from: 11, to: 20, what: 'effects' });
  assert.deepEqual(compareDigests(old, old.slice(0, 3)), { from: 11, to: Infinity, what: 'length' });
});

test('an exported journal gives the same events, to the millisecond, and reports omissions', () => {
  const { text, skipped } = exportScenario(() => openReplay(journal, factory), factory);
  assert.deepEqual([...skipped], [['resources of executors', 10]]);
  assert.equal(runScript(text, { engine: factory }).text, text, 'the recorded output is that of the script');
  assert.match(text, /^agent S1 cpus:1;disk:1000;mem:512;ports:\[31000-32000\] attributes=rack:r1$/m);
  assert.doesNotMatch(text, /^(BREACH|DEFECT|cannot) /m);
  const ends = [...text.matchAll(/^(\S+) S\d -> master {2}STATUS_UPDATE (\S+) TASK_FINISHED/gm)];
  const replay = openReplay(journal, factory);
  const recorded: string[] = [];
  for (let step = replay.next(); step !== null; step = replay.next()) {
    const { event } = step;
    if (event.type !== 'MessageReceived' || event.message.type !== 'STATUS_UPDATE') continue;
    const { status } = event.message.update;
    const seconds = ((event.at - replay.startMs) / 1000).toFixed(3);
    if (status.state === 'TASK_FINISHED') recorded.push(`${seconds} ${status.taskId}`);
  }
  assert.equal(ends.length, 10);
  for (const [i, [, time, task]] of ends.entries()) {
    const [then, id] = recorded[i]!.split(' ');
    assert.equal(task, id);
    assert.ok(Math.abs(Number(time) - Number(then)) < 0.05, `task ${id} ended at ${time}, in the journal at ${then}`);
  }
});

test('tasks of a journal can be simulated as a trace, on other agents and with other policies', async () => {
  const { text, tasks, agents, skipped } = exportTrace(openReplay(journal, factory));
  assert.deepEqual([tasks, agents], [11, ['1*cpus:2;mem:1024', '1*cpus:1;mem:512']]);
  assert.deepEqual([...skipped], [['resources of executors', 10]]);
  const path = join(folder, 'jobs.csv');
  writeFileSync(path, text);
  const play = async (count: number, policy: 'weighted' | 'hdrf') => {
    const trace = await openTrace({ files: [path], frameworks: 10, agents: [{ count, resources: 'cpus:1;mem:512' }] });
    assert.equal(trace.format, 'plain');
    const result = simulateWorkload(trace.workload, { engine: factory, seed: 1, policy });
    trace.close();
    return result;
  };
  const result = await play(3, 'hdrf');
  assert.deepEqual(
    result.roles.map(({ name, ended }) => [name, ended]),
    [
      ['web', 4],
      ['ads', 6],
      ['mete_execute_sleeper', 1],
    ],
  );
  // The journal has launch and end of each task; with as many cpus they take the same time.
  const lines = text
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split(',').map(Number));
  const [submits, finishes] = [0, 2].map((column) => lines.map((cells) => cells[column]!)) as [number[], number[]];
  const spanMs = 1000 * (Math.max(...finishes) - Math.min(...submits));
  assert.ok(Math.abs(result.makespanMs - spanMs) < 100, `${result.makespanMs} ms, in the journal ${spanMs}`);
  const crowded = await play(1, 'weighted');
  assert.equal(crowded.ended, 11);
  assert.ok(crowded.waitingMs.max > 1000, 'one agent is not enough for all of them at once');
});

test('tasks end with their framework, and at the latest with the journal', () => {
  const finishedIn = (name: string, keeps: (event: MasterEvent, startMs: number) => boolean) => {
    const path = join(folder, name);
    const reader = openJournal<MasterEvent>(journal);
    const writer = createJournal<MasterEvent>({ path, header: reader.header, sync: 'never' });
    let startMs: number | null = null;
    reader.eachTurn((events) => {
      for (const event of events) if (keeps(event, (startMs ??= event.at))) writer.append(event);
    });
    writer.close();
    reader.close();
    const { text, skipped } = exportTrace(openReplay(path, factory));
    const finishes = text
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => line.split(',')[2]);
    return { finishes, cut: skipped.get('run time of tasks after the end of the journal') };
  };
  const isStatus = (event: MasterEvent): boolean => {
    return event.type === 'MessageReceived' && event.message.type === 'STATUS_UPDATE';
  };
  // They have no terminal update, so they end with the framework.
  const silent = finishedIn('silent.journal', (event) => !isStatus(event));
  assert.deepEqual(silent, { finishes: ['10.784', '10.784', '10.784', '12.932', '12.932', '17.62'], cut: undefined });
  const short = finishedIn('short.journal', (event, startMs) => event.at - startMs < 9000);
  assert.equal(short.cut, 3);
  assert.ok(
    short.finishes.every((seconds) => Number(seconds) > 8.073 && Number(seconds) < 9),
    String(short.finishes),
  );
});

test('a journal of 1b99fe18 shows every task that it launched, and says where this version decides differently', () => {
  const replay = openReplay(fileURLToPath(new URL('../journals/jobs-of-release.journal', import.meta.url)), factory);
  const effects = [];
  for (let step = replay.next(); step !== null; step = replay.next()) effects.push(...step.effects);
  replay.close();

  const launched = effects
    .filter(({ message }) => message?.type === 'RUN_TASK')
    .map(({ message }) => message.task.name);
  assert.deepEqual(launched, ['first.0', 'untimed.0', 'gang.0', 'gang.1', 'timed.0', 'timed.1', 'after']);

  // That release started the oldest job first, and this one would start the shortest.
  const { fields } = effects.find(({ text }) => text?.includes('would have decided differently'));
  assert.match(fields.task, /^first\.0\./);
});

test('a journal of 0.2.0 with 80 agents launches every task, and warns once', () => {
  const replay = openReplay(fileURLToPath(new URL('../journals/many-agents.journal', import.meta.url)), factory);
  const steps = [];
  for (let step = replay.next(); step !== null; step = replay.next()) steps.push(step);
  replay.close();

  const effects = steps.flatMap((step) => step.effects);
  assert.equal(effects.filter(({ message }) => message?.type === 'RUN_TASK').length, 12);
  assert.equal(effects.filter(({ level }) => level === 'warn').length, 1);
});
