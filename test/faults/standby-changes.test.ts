/** Follows docs/operate/high-availability.md where machines are replaced, lost, or get new addresses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { until } from '../wait.js';
import {
  addMaster,
  AGENTS,
  awaitTargets,
  curlAs,
  curlWith,
  instancesOf,
  lose,
  MASTERS,
  NO_PRODUCTION,
  openProduction,
  OPERATOR,
  type Production,
  setUp,
  STANDBYS,
  stepsOf,
} from './production.js';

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

/** An operator's edits on the machines: a later agent and a member less, a setting of masters, and one of agents. */
const EDITS = [
  { file: 'acls.json', script: 's/"a2"/"a2", "a3"/; s/, "carol"//', text: '"a3"' },
  { file: 'master.json', script: '1s/{/{ "cluster": "edited",/', text: '"edited"' },
  { file: 'agent.json', script: '1s/{/{ "gc_delay": "3days",/', text: '"3days"' },
];

const editsOf = (machine: string) => EDITS.filter(({ file }) => (file === 'agent.json') === AGENTS.includes(machine));

async function assertEdited(production: Production, machines: readonly string[]): Promise<void> {
  for (const machine of machines) {
    for (const { file, text } of editsOf(machine)) {
      const content = await production.run(machine, `cat /etc/mete/${file}`);
      assert.ok(content.includes(text) && !content.includes('carol'), `${file} on ${machine}: ${content}`);
    }
  }
}

/** Changes an address in the settings of Prometheus, and waits until it reaches the machine there. */
async function followWithPrometheus(production: Production, from: string, to: string): Promise<void> {
  await production.run(OPERATOR, `sed -i 's/${from}:/${to}:/' /etc/prometheus/prometheus.yml`);
  await production.run(OPERATOR, 'systemctl restart prometheus');

  // The samples of the former process stay valid for minutes, so only those of the new address prove the change.
  await awaitTargets(production, 1, `${to}:.*`);
}

async function followPage(production: Production): Promise<void> {
  await setUp(production);
  const instances = await instancesOf(production);
  for (const machine of [...MASTERS, ...AGENTS]) {
    for (const { file, script } of editsOf(machine))
      await production.run(machine, `sed -i '${script}' /etc/mete/${file}`);
  }

  await lose(production, 'm3');
  await production.move('m3', '10.77.0.13', 'm4');
  await addMaster(production, 'm4');
  await production.follow({
    machines: ['m1', 'm2', ...AGENTS],
    commands: "sed -i 's/10.77.0.3:/10.77.0.13:/' /etc/mete/master.json /etc/mete/agent.json",
  });
  await assertEdited(production, ['m1', 'm2', 'm4', ...AGENTS]);
  await followWithPrometheus(production, '10.77.0.3', '10.77.0.13');
  for (const master of ['m1', 'm2']) {
    await awaitCluster(production, ['m1', 'm2', 'm4']);
    await production.run(master, 'systemctl restart mete-master');
  }
  for (const agent of AGENTS) await production.run(agent, 'systemctl restart mete-agent');
  await awaitCluster(production, ['m1', 'm2', 'm4']);
  assert.equal(await production.run('a1', 'grep -c 10.77.0.3 /etc/mete/agent.json || true'), '0');

  await lose(production, 'm2');
  await lose(production, 'm4');
  await production.follow(stepsOf(STANDBYS, 'Two masters are lost')[0]!);
  await awaitCluster(production, ['m1']);

  await production.move('m2', '10.77.0.12', 'm5');
  await addMaster(production, 'm5', (text) =>
    text
      .replaceAll('m4', 'm5')
      .replaceAll('10.77.0.13', '10.77.0.12')
      .replace('revoke m3', 'revoke m2 m4')
      .replace('1 2 4 5;', '1 4 5;')
      .replace('1 2;', '1;')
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
  await production.run(
    OPERATOR,
    'mete certs issue a2=10.77.0.15 --renew; scp mete-certs/a2/tls.* 10.77.0.15:/etc/mete',
  );
  await production.run('a2', `sed -i 's/"10.77.0.5"/"10.77.0.15"/' /etc/mete/agent.json`);
  await awaitCluster(production, ['m1']);
  assert.equal(await production.run(OPERATOR, agents), ids);
  await followWithPrometheus(production, '10.77.0.5', '10.77.0.15');
  await assertEdited(production, ['m1', 'm5', ...AGENTS]);
}

test(
  'machines of a cluster with standby masters are replaced and moved',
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
