/** Follows docs/operate/production.md where machines are replaced, lost, or get new addresses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { until } from '../wait.js';
import {
  AGENTS,
  curlAs,
  curlWith,
  NO_PRODUCTION,
  openProduction,
  OPERATOR,
  type Production,
  startCluster,
  stepsOf,
} from './production.js';

async function instancesOf(production: Production): Promise<string[]> {
  return Promise.all(AGENTS.map((agent) => production.run(agent, 'pgrep -x busybox || true')));
}

/** Waits until these masters serve, each with a healthy member of etcd, and both agents are active. */
async function awaitCluster(production: Production, masters: readonly string[]): Promise<void> {
  for (const master of masters) {
    const { address } = production.host(master);
    const health = `${curlWith('/etc/mete')} https://${address}:2379/health || true`;
    await until(async () => (await production.run(master, health)).includes('"true"'));

    const agents = `${curlAs('ops')} https://${address}:5050/slaves | grep -o '"active":true' | wc -l`;
    await until(async () => (await production.run(OPERATOR, agents)) === '2');
  }
}

async function lose(production: Production, master: string): Promise<void> {
  await production.run(master, 'systemctl stop etcd; systemctl stop mete-master; userdel mete');
  await production.run(master, 'rm -rf /var/lib/etcd/mete /var/lib/mete-master /etc/mete');
}

/** Adds a master by the steps for m4. `edit` adapts their commands. */
async function addMaster(production: Production, name: string, edit = (text: string) => text): Promise<void> {
  const [issue, add] = stepsOf("Replace a master's machine");
  await production.run(OPERATOR, edit(issue!.commands));
  await production.run('m1', edit(add!.commands));
  await production.run(name, stepsOf('Start')[0]!.commands);
}

async function followPage(production: Production): Promise<void> {
  await startCluster(production);
  const instances = await instancesOf(production);

  await lose(production, 'm3');
  await production.move('m3', '10.77.0.13', 'm4');
  await addMaster(production, 'm4');
  await production.follow(stepsOf("Replace a master's machine")[2]!);
  for (const master of ['m1', 'm2']) {
    await awaitCluster(production, ['m1', 'm2', 'm4']);
    await production.run(master, 'systemctl restart mete-master');
  }
  for (const agent of AGENTS) await production.run(agent, 'systemctl restart mete-agent');
  await awaitCluster(production, ['m1', 'm2', 'm4']);
  assert.equal(await production.run('a1', 'grep -c 10.77.0.3 /etc/mete/agent.json || true'), '0');

  await lose(production, 'm2');
  await lose(production, 'm4');
  await production.follow(stepsOf('Two masters are lost')[0]!);
  await awaitCluster(production, ['m1']);

  await production.move('m2', '10.77.0.12', 'm5');
  await addMaster(production, 'm5', (text) =>
    text
      .replaceAll('m4', 'm5')
      .replaceAll('10.77.0.13', '10.77.0.12')
      .replace('revoke m3', 'revoke m2 m4')
      .replace(/.*member remove.*/, ''),
  );
  await awaitCluster(production, ['m1', 'm5']);
  assert.deepEqual(await instancesOf(production), instances);

  // The supervisor starts the agent with its old address first, which fails.
  const agents = `${curlAs('ops')} https://10.77.0.1:5050/slaves | grep -o '"id":"[^"]*-S[0-9]*"' | sort`;
  const ids = await production.run(OPERATOR, agents);
  await production.run('a2', 'systemctl stop mete-agent');
  await production.move('a2', '10.77.0.15');
  await production.run('a2', ': > /var/lib/units/mete-agent.log; systemctl start mete-agent');
  await until(async () => (await production.run('a2', 'cat /var/lib/units/mete-agent.log')).includes('10.77.0.5'));
  await production.follow(stepsOf('A new address for an agent')[0]!);
  await awaitCluster(production, ['m1']);
  assert.equal(await production.run(OPERATOR, agents), ids);
}

test(
  'machines of a production cluster are replaced and moved',
  { skip: NO_PRODUCTION, timeout: 900_000 },
  async (t) => {
    await ensureDist();
    const production = await openProduction();
    t.after(() => production.close());

    try {
      await followPage(production);
    } catch (error) {
      t.diagnostic(await production.logs());
      throw error;
    }
  },
);
