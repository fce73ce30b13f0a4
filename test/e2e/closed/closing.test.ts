/** Closes an open cluster of the last release by the steps in docs/operate/security.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LAST_RELEASE, releasedProgram } from '../../compat/released-program.js';
import { NO_NETWORK } from '../../faults/network.js';
import { blocksOf } from '../page.js';
import { type Machine, MASTER, openMachines, TOKEN } from './machines.js';

const released = await releasedProgram(LAST_RELEASE);
const skip = NO_NETWORK || ('missing' in released && released.missing);

test('the steps that close a cluster end no task, and its jobs still restart', { skip }, async (t) => {
  const { machines, ground, close } = await openMachines(3);
  t.after(close);
  const [first, second, stranger] = machines as [Machine, Machine, Machine];
  const { program } = released as { program: string };
  const placed = (line: string): string => line.replace(/^mete (\w+)/, `$& --work-dir ${ground.directory}/$1`);
  const [open = '', invite = '', rejoin = '', closed = ''] = blocksOf('operate/security.md', 'Closing it')[0]!.split(
    '\n',
  );

  let master = await first.serve(placed('mete master --ip 10.77.0.1'), program);
  const agent = await second.serve(placed(`mete agent --master ${MASTER} --ip 10.77.0.2`), program);
  const job = { name: 'db', restart: 'always', command: 'echo $$; exec sleep 1000' };
  stranger.curl('-H', 'content-type: application/json', '-d', JSON.stringify(job), `http://${MASTER}/jobs`);
  const pid = (await stranger.until(`mete logs db --master ${MASTER}`, /\d/)).trim();
  await master.stop();

  const refused = await first.run(placed(closed));
  assert.match(refused.stderr, /agents on 10\.77\.0\.2 have not joined.*mete invite --agent.*keep --insecure/);
  assert.doesNotMatch(refused.stderr, /undefined/);
  assert.notEqual(refused.code, 0);

  master = await first.serve(placed(open));
  assert.match((await stranger.run(invite)).stderr, /Only operators/);
  const token = TOKEN.exec(await first.succeed(invite))![0];
  await agent.stop();
  await second.serve(placed(rejoin.replace('TOKEN', token)));
  await first.until('mete agents', /\tactive\t.*\t0\.8\./);
  await master.stop();
  await first.serve(placed(closed));

  await first.until('mete agents', /\tactive\t/);
  assert.equal((await first.until('mete logs db', /\d/)).trim(), pid);
  assert.match((await stranger.run(`mete jobs --master ${MASTER}`)).stderr, /closed/);
  process.kill(Number(pid), 'SIGKILL');
  await first.until('mete logs db', new RegExp(`^(?!${pid}$)\\d+$`, 'm'));
});
