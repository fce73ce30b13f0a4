/** `mete sim … --forecasts`: compares forecasts with real waits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mete } from './run-mete.js';

const WORKLOAD = ['sim', 'synthetic', '--tasks', '300', '--agents', '2', '--load', '3', '--task-length', '1mins'];

test('prints how many real waits are in the intervals', async () => {
  const { code, out } = await mete(...WORKLOAD, '--forecasts', '1mins', '--until', '1hrs');
  assert.equal(code, 0);
  const [head, , stated, latest] = out.split('\n');
  assert.match(head!, /^needs known from +forecasts +estimates +in interval +earlier +later/);
  assert.match(stated!, /^stated demand +\d+ +[1-9]/);
  assert.match(latest!, /^latest task +\d+ +[1-9]/);
});

test('flags that have no effect on forecasts are errors', async () => {
  const { code, err } = await mete(...WORKLOAD, '--forecasts', '1mins', '--compare');
  assert.equal(code, 64);
  assert.match(err, /--compare.*cannot be combined with --forecasts/);
});
