/** Journals of releases replay with their own tasks, reservations and volumes, although the offers are others. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { warnAboutDifferences } from '../../src/clients/cli/replay/older-journal.js';
import { createJournal } from '../../src/platform/runner/journal.js';
import { openJournal } from '../../src/platform/runner/journal-reader.js';
import { checkMaster } from '../../src/sim/faults/invariants.js';
import { explainOffers } from '../../src/sim/replay/explain.js';
import { exportScenario } from '../../src/sim/replay/export.js';
import { openReplay } from '../../src/sim/replay/journal-replay.js';
import { outcomeOf } from '../journals/outcome.js';
import { recordFrameworks } from '../journals/record.js';
import { recordRaces } from '../journals/record-races.js';

const { factory } = chooseEngine('typescript');
const folder = mkdtempSync(join(tmpdir(), 'mete-older-journals-'));
after(() => {
  rmSync(folder, { recursive: true });
});

const fixture = (name) => fileURLToPath(new URL(`../journals/frameworks-${name}`, import.meta.url));
const recorded = (version) =>
  readFileSync(fixture(`${version}.txt`), 'utf8')
    .trimEnd()
    .split('\n');
const operationOf = (event) => event.message?.operations?.[0];
const launches = (id) => (event) => operationOf(event)?.launch?.taskInfos[0].taskId === id;

function play(path) {
  const replay = openReplay(path, factory);
  const steps = [];
  for (let step = replay.next(); step !== null; step = replay.next()) steps.push(step);
  replay.close();
  assert.deepEqual(checkMaster(replay.state), []);

  const notes = [];
  warnAboutDifferences(replay.follower, { err: (line) => notes.push(line) });
  const effects = steps.flatMap((step) => step.effects);
  return { steps, effects, notes: notes.join('\n'), outcome: outcomeOf(replay.state) };
}

/** Plays the journal of 0.3.0 with changed events. */
function playChanged(change) {
  const path = join(folder, 'changed');
  const reader = openJournal(fixture('0.3.0.journal'));
  const writer = createJournal({ path, header: reader.header, sync: 'never' });
  for (const event of change([...reader.turns()].flat())) writer.append(event);
  writer.close();
  reader.close();
  return play(path);
}

for (const version of ['0.2.0', '0.3.0']) {
  test(`a journal of ${version} ends as in that release, and says once that decisions differ`, () => {
    const { outcome, effects, steps, notes } = play(fixture(`${version}.journal`));
    assert.deepEqual(outcome, recorded(version));
    assert.equal(effects.filter(({ level }) => level === 'warn').length, 1);
    assert.match(notes, /decided differently, first at event \d+\n.*follows the journal.*\n.*rejected 2 tasks.*$/);

    const statesOf = (id) =>
      effects.flatMap(({ message }) => (message?.status?.taskId === id ? message.status.state : []));
    assert.deepEqual([statesOf('rescinded'), statesOf('invalid')], [['TASK_LOST'], ['TASK_ERROR']]);

    const creations = steps.filter(({ event }) => ['RESERVE', 'CREATE'].includes(operationOf(event)?.type));
    const timely = creations.filter((step) => step.effects.some(({ message }) => message?.type === 'APPLY_OPERATION'));
    assert.equal(timely.length, 9, 'reservations and volumes appear at the time of their calls');
  });
}

test('a journal of 0.5.0 with lost races, filters and stated demand on unlike agents ends with its recorded tasks', () => {
  const path = (extension) => fileURLToPath(new URL(`../journals/races-0.5.0.${extension}`, import.meta.url));
  const { outcome, effects, notes } = play(path('journal'));
  assert.deepEqual(outcome, readFileSync(path('txt'), 'utf8').trimEnd().split('\n'));
  assert.equal(effects.filter(({ message }) => message?.status?.state === 'TASK_LOST').length, 48);
  assert.match(notes, /follows the journal.*\n.*rejected 48 tasks.*$/);
});

test('a journal of 0.6.0 replays its races, and is followed once stated demand counts differently', () => {
  const path = (extension) => fileURLToPath(new URL(`../journals/races-0.6.0.${extension}`, import.meta.url));
  const { outcome, effects, notes } = play(path('journal'));
  assert.deepEqual(outcome, readFileSync(path('txt'), 'utf8').trimEnd().split('\n'));
  assert.equal(effects.filter(({ message }) => message?.status?.state === 'TASK_LOST').length, 23);
  assert.ok(effects.some(({ text }) => text === 'ACCEPT lost a race for its offers'));
  assert.match(notes, /follows the journal.*\n.*rejected \d+ tasks.*$/);
});

test('a task that is launched just before the end of a journal is staging', () => {
  const { outcome } = playChanged((events) => events.slice(0, events.findIndex(launches('t5')) + 1));
  assert.match(outcome.join('\n'), /^task reviving t5 TASK_STAGING /m);
});

test('a reservation whose agent the journal never shows is left out with a warning', () => {
  const isReserve = (event) => operationOf(event)?.type === 'RESERVE';
  const { outcome, notes } = playChanged((events) => events.slice(0, events.findIndex(isReserve) + 1));
  assert.doesNotMatch(outcome.join('\n'), /DYNAMIC/);
  assert.match(notes, /left out 1 change of reservations or volumes/);
});

test('registry writes that only the recorded master has made do not hold up later ones', () => {
  const shifted = (event) => (event.type === 'RegistryStored' ? { ...event, store: event.store + 1 } : event);
  assert.deepEqual(playChanged((events) => events.map(shifted)).outcome, recorded('0.3.0'));
});

test('the scenario of a journal of 0.3.0 runs the tasks of that journal', () => {
  const { text } = exportScenario(() => openReplay(fixture('0.3.0.journal'), factory), factory);
  const ran = [...text.matchAll(/ (S\d+) -> master {2}STATUS_UPDATE (\S+) TASK_RUNNING/g)];
  const tasks = [
    ...recorded('0.3.0')
      .join('\n')
      .matchAll(/^task \S+ (\S+) \S+ master-(\S+)/gm),
  ];
  assert.deepEqual(
    ran.map(([, agent, id]) => `${id} ${agent}`).sort(),
    tasks.map(([, id, agent]) => `${id} ${agent}`).sort(),
  );
});

test('a journal of this version replays exactly, and its offers are explained as they were made', () => {
  const path = join(folder, 'new');
  const live = recordFrameworks(path, 'test', 1);
  const { effects, outcome, notes } = play(path);
  assert.deepEqual({ effects, outcome }, live);
  assert.equal(notes, '');

  const events = effects.filter(({ message }) => message?.type === 'OFFERS');
  assert.ok(events.length > 20);
  for (const { message } of events.filter((_, at) => at % 4 === 0)) {
    const { id, agentId } = message.offers.at(-1);
    const text = explainOffers(() => openReplay(path, factory), id, {}).join('\n');
    assert.ok(text.startsWith(`${id}: ${agentId} `.replaceAll('master-', '')), text);
    assert.match(text, / to (\S+ for \S+), by event [^]*\n {2}\1: offered/);
  }
});

test('a journal of this version with races replays exactly', () => {
  const path = join(folder, 'races');
  const live = recordRaces(path, 'test', 1);
  const { effects, outcome } = play(path);
  assert.deepEqual({ effects, outcome }, live);
});
