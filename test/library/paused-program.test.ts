/** A program that is stopped in the middle of a map blocks no other program, and its calls run once. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '../../src/library/calls/connect.js';
import { startAgent, startMaster } from '../../src/library/services/services.js';
import { until } from '../wait.js';

const CALLS = 100;

const PROGRAM = `
import { connect } from ${JSON.stringify(new URL('../../dist/index.js', import.meta.url).href)};
const [url, log] = process.argv.slice(2);
const cluster = await connect(url);
const work = async ([i, path]) => {
  (await import('node:fs')).appendFileSync(path, i + '\\n');
  await new Promise((done) => setTimeout(done, 10));
};
let done = 0;
for await (const _ of cluster.map(work, Array.from({ length: ${CALLS} }, (_, i) => [i, log]))) {
  if (++done !== 5) continue;
  (await import('node:fs')).writeFileSync(log + '.paused', '');
  process.kill(process.pid, 'SIGSTOP');
}
await cluster.close();
`;

const skip = process.platform === 'win32' && 'Windows has no SIGSTOP';

test('a stopped program leaves the cluster to others, and then runs each of its calls once', { skip }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-paused-'));
  const [path, log] = [join(directory, 'main.mjs'), join(directory, 'log')];
  const master = await startMaster({ port: 0 });
  const agent = await startAgent({ master: master.url, resources: 'cpus:2;mem:2048' });
  const other = await connect(master.url);
  writeFileSync(path, PROGRAM);
  const program = spawn(process.execPath, [path, master.url, log], { stdio: 'inherit' });
  const exited = once(program, 'exit');
  t.after(async () => {
    program.kill('SIGKILL');
    for (const part of [other, agent, master]) await part.close();
    rmSync(directory, { recursive: true });
  });

  // Its leases end, and the master offers their resources to it.
  await until(() => existsSync(`${log}.paused`));
  assert.equal(await other.run(() => 'ran', undefined, { cpus: 2 }), 'ran');

  // It is still connected: no timeout of the connection has freed the resources.
  const { frameworks } = await (await fetch(`${master.url}/frameworks`)).json();
  assert.equal(frameworks.find(({ name }) => name.endsWith(` ${program.pid}`))?.connected, true);

  program.kill('SIGCONT');
  assert.deepEqual(await exited, [0, null]);
  const numbers = readFileSync(log, 'utf8').trim().split('\n').map(Number);
  assert.deepEqual(
    numbers.sort((a, b) => a - b),
    [...Array(CALLS).keys()],
  );
});
