/** A small benchmark and a small load test, as users run them, and the gates on their results. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { availableEngines } from '../allocator/engines.js';
import { type Ground, openGround } from './ground.js';

const resultIn = ({ directory }: Ground) => JSON.parse(readFileSync(join(directory, 'a.json'), 'utf8'));

/** The result passes against a directory with copies of it, and fails with these fields. */
async function checkGate(ground: Ground, command: string, failure: object): Promise<void> {
  writeFileSync(join(ground.directory, 'b.json'), JSON.stringify({ ...resultIn(ground), ...failure }));
  for (const copy of ['runs/1.json', 'runs/2.json'])
    cpSync(join(ground.directory, 'a.json'), join(ground.directory, copy));
  const compare = [command, 'compare', '--threshold', '10%', 'a.json'];

  assert.match(await ground.succeed([...compare, 'runs']), /^passed: no regression above 10%/m);
  assert.equal((await ground.run([...compare, 'b.json'])).code, 1);
}

test('a small benchmark times each engine', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());

  const table = await ground.succeed('bench --agents 200 --quick --repeats 1 --json a.json'.split(' '));
  assert.match(table, /^ {2}round .*\d [mµ]?s/m);
  assert.equal(resultIn(ground).runs.length, availableEngines().length);
  await checkGate(ground, 'bench', { runs: [] });
});

test('a small load test loses no task', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());

  const size = '--agents 20 --tasks 300 --rate 1000 --task-length 100ms --warm-up 0';
  await ground.succeed(`load ${size} --allow-overload --json a.json`.split(' '));
  assert.equal(resultIn(ground).counts.ended, 300);
  await checkGate(ground, 'load', { problems: ['a task was lost'] });
});
