/** A test of a framework without a server: see docs/node/testing.md. */
import assert from 'node:assert/strict';
import { SchedulerDriver } from 'mete';
import { testCluster } from 'mete/testing';
import { KeepsOne } from './keeps-one.js';

const cluster = await testCluster({ agents: 2, flow: 'master', task: () => ({ end: 'stay' }) });
const scheduler = new KeepsOne();
const driver = new SchedulerDriver(scheduler, {
  masters: cluster.masters,
  frameworkInfo: { user: 'me', name: 'keeper' },
});
await driver.start();
await cluster.run('10s');
assert.equal(scheduler.launched, 1);

for (const agent of [0, 1]) cluster.loseAgent(agent, { after: '3s' });
cluster.restartAgent(0, { after: '1m' });
await cluster.until(() => scheduler.launched === 2);
console.log(`launched again after ${Math.round(cluster.nowMs / 1000)} virtual seconds`);
