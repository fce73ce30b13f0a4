/** Reading facts from the sentences and task ids of releases and of Mesos. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exitIn, launchMsIn } from '../../src/protocol/legacy-text.js';

test('reads exit codes and signals from the sentences of releases and of Mesos', () => {
  const cases = [
    ['Command exited with status 3', { exitCode: 3 }],
    ['Container exited with status 137', { exitCode: 137 }],
    ['Command exited with status 0, but 5 bytes of its output are missing', { exitCode: 0 }],
    ['It exceeded its time limit of 1s. Command terminated with signal Terminated', { signal: 15 }],
    ['Command terminated with signal Segmentation fault (core dumped)', { signal: 11 }],
    ['Command terminated with signal SIGSYS', { signal: 31 }],
    ['Command terminated with signal Unknown signal 40', { signal: 40 }],
    ['NOT_AVAILABLE: command "x": it cannot be started: no such file: /x (ENOENT); install it', { exitCode: 127 }],
    ['the container cannot be started: exec: permission denied (EACCES)', { exitCode: 126 }],
    ['Failed to launch container: the plugin failed: it exited with status 1', {}],
    ['Executor terminated', {}],
  ] as const;
  for (const [message, exit] of cases) assert.deepEqual(exitIn(message), exit, message);
});

test('reads the time of a launch from the id of a task', () => {
  const launchMs = 1_790_000_000_000;
  assert.equal(launchMsIn(`web.3.${launchMs.toString(36)}`), launchMs);
  assert.equal(launchMsIn(`array.7@5.${launchMs.toString(36)}`), launchMs);
  assert.equal(launchMsIn('web.3.'), 0);
});
