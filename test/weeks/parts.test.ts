/** The parts of the test of a team's weeks that need no cluster: plans, shrinking, and the model on planted faults. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { DB, Model, WEB } from './model.js';
import {
  allPairsPlan,
  FINAL_KINDS,
  forGoodPlan,
  formatSteps,
  KINDS,
  pairsIn,
  parseStep,
  parseSteps,
  shortPlan,
} from './plan.js';
import { Judge, PROMISES } from './promises.js';
import { shrink } from './shrink.js';

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');

test('the plays of each seed have all ordered pairs, and the short play all kinds', () => {
  for (let seed = 0; seed < 3; seed++) {
    assert.equal(new Set(allPairsPlan(seed).flatMap((steps) => pairsIn(steps))).size, KINDS.length ** 2);
    assert.equal(new Set(shortPlan(seed)[0]!.map(({ kind }) => kind)).size, KINDS.length);
  }
  assert.deepEqual(allPairsPlan(1), allPairsPlan(1));
  assert.notDeepEqual(allPairsPlan(1), allPairsPlan(2));
});

test('pairs before the upgrade and after a failure do not count', () => {
  const steps = ['deploy', 'scale', 'upgrade', 'stop', 'hang'].map(parseStep);
  assert.deepEqual(pairsIn(steps, 4), ['scale upgrade', 'upgrade stop']);
});

test('printed steps can be played again', () => {
  const steps = shortPlan(1)[0]!;
  assert.deepEqual(formatSteps(steps).split(' ').map(parseStep), steps);
  assert.throws(() => parseStep('deploy:x'), /KIND:SEED/);
});

test('each final step is played with and without the machine of PostgreSQL, and nothing follows it', () => {
  const played = forGoodPlan(1)
    .flat()
    .map(({ kind, seed }) => `${kind} ${seed % 2}`);
  assert.equal(new Set(played).size, 2 * FINAL_KINDS.length);
  assert.throws(() => parseSteps(['cut-most-for-good', 'deploy']), /must be the last step/);
});

test('shrinking keeps only the steps that a failure needs, within its attempts', async () => {
  const all = [...Array(30).keys()];
  let attempts = 0;
  const fails = (steps: readonly number[]) => {
    attempts++;
    return Promise.resolve([1, 13, 29].every((step) => steps.includes(step)) ? steps : null);
  };

  await shrink(all, fails, 5);
  assert.equal(attempts, 5);
  assert.deepEqual(await shrink(all, fails, 100), [1, 13, 29]);
});

function runningModel() {
  const model = new Model(new Judge([], 0));
  const report = (event: string, job: string, index: number, facts = '0 sum own') =>
    model.observe({ event, job, index, pid: index, host: `host-${index}`, facts: facts.split(' ') });

  model.releases.push({ id: 0, checksum: 'sum', directory: '' });
  report('start', WEB, 0);
  report('start', WEB, 1);
  report('start', DB, 0, '0 sum own a,');
  model.settled(WEB);
  return { model, report };
}

test('the model finds lost rows, other bytes, a used folder and a closed agent', () => {
  const { model, report } = runningModel();
  report('look', DB, 0, '0 sum own a,b,');
  assert.throws(() => report('look', DB, 0, '0 sum own a,c,'), { promise: 'volumes' });
  assert.throws(() => report('start', WEB, 2, '0 other own'), { promise: 'versions' });
  assert.throws(() => report('start', WEB, 2, '0 sum used'), { promise: 'folders' });

  model.closed.add('host-2');
  assert.throws(() => report('start', WEB, 2), { promise: 'placement' });
});

test('the model lets a drain end instances of a service, but not the last one', () => {
  assert.throws(() => runningModel().report('end', WEB, 0), { promise: 'continuity' });

  const { model, report } = runningModel();
  model.evict('host-0', 'drain');
  report('end', WEB, 0);
  assert.throws(() => report('end', WEB, 1), { promise: 'availability' });
});

test('the model lets a drain move the unreported replacement of an unreachable instance, and nothing else', () => {
  const endOfSurge = (unreachable: string) => {
    const { model, report } = runningModel();
    model.services.set(WEB, { count: 2 });
    model.disturbed.add(unreachable);
    model.becameUnreachable(unreachable);
    model.evict('host-3', 'drain');
    report('start', WEB, 2);
    report('end', WEB, 2);
  };

  endOfSurge('host-1');
  assert.throws(() => endOfSurge('host-4'), { promise: 'continuity' });
});

test('the model lets a restore repeat no index', () => {
  const { model, report } = runningModel();
  model.batches.set('sweep', { name: 'sweep', owner: 'alice', statuses: [0, 0], isGated: true });
  const snapshot = model.snapshot();
  report('start', 'sweep', 0);
  report('start', 'sweep', 1);
  report('done', 'sweep', 1);
  assert.throws(() => report('start', 'sweep', 1), { promise: 'once' });

  model.restore(snapshot);
  assert.throws(() => report('start', 'sweep', 1), { promise: 'once' });
  assert.throws(() => report('start', 'sweep', 0), { promise: 'once' });
});

test('the model finds an instance that a registry without its job has ended', () => {
  const { model, report } = runningModel();
  model.kept.add(model.running(DB)[0]!);
  assert.throws(() => report('end', DB, 0), { promise: 'ignorance' });
});

test('the manual has the promises that the plays check', () => {
  const listed = [...read('../../docs/operate/promises.md').matchAll(/^\| `(\w+)` \|/gm)].map(([, name]) => name);
  assert.deepEqual(listed.sort(), [...PROMISES].sort());
});

test('the plays import nothing from the source of mete', () => {
  for (const file of readdirSync(new URL('.', import.meta.url))) assert.doesNotMatch(read(file), /from '[./]*src\//);
});
