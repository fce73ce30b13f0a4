/** Comparison with other programs that run commands: failed commands never count. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOptions } from '../../bench/harness/options.js';
import { PythonCluster, timeProgram } from '../../bench/agent/command-tasks/peers/programs.js';
import { PROBLEMS } from '../../bench/problems.js';

test('--peers selects the problems that have peers', () => {
  const request = readOptions(['--peers'], PROBLEMS);
  const names = 'peersOf' in request && request.peersOf.map(({ name }) => name).sort();
  assert.deepEqual(names, ['calls', 'command-tasks', 'submissions']);
  const wrong = '--peers: only calls, command-tasks and submissions have peers';
  assert.deepEqual(readOptions(['codec', '--peers'], PROBLEMS), { wrong });
});

test('one failed command fails the run, with its error message', async () => {
  const input = 'true\necho no such thing >&2; false\ntrue\n';
  const run = timeProgram('xargs', ['-d\\n', '-n1', 'sh', '-c'], { input });
  await assert.rejects(run, /exited with code 123: no such thing/);
});

test('a cluster that ends reports its last error message', async () => {
  const lines = ['echo "=here"', 'read count', 'echo "=$count"', 'read count', 'echo "a command failed" >&2'];
  const cluster = await PythonCluster.start('sh', ['-c', lines.join('\n')]);
  assert.equal(cluster.address, 'here');
  assert.equal(await cluster.run(5), 5);
  await assert.rejects(cluster.run(1), /a command failed/);
});
