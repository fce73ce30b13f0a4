/** Follows docs/operate/production.md: one master with tokens, through the loss of its disk, and then with teams. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { blocksOf } from '../e2e/page.js';
import {
  AGENTS,
  awaitAgents,
  awaitSite,
  awaitTargets,
  instancesOf,
  NO_PRODUCTION,
  ONE_MASTER,
  openProduction,
  OPERATOR,
  type Production,
  START_SITE,
  stepsOf,
} from './production.js';

const TOKENS = /METE1\.[\w.-]+/g;

const commandsOf = (heading: string): string[] => stepsOf(ONE_MASTER, heading).map(({ commands }) => commands);

async function startMaster(production: Production): Promise<void> {
  await production.follow(stepsOf(ONE_MASTER, 'Start')[0]!);
  await production.await('m1', 'mete members', /^NAME/m);
}

async function setUp(production: Production): Promise<void> {
  const [, invite = '', startAgent = ''] = commandsOf('Start');
  await startMaster(production);
  const [ofAgents = '', ofAlice = '', ofReader = ''] = (await production.run('m1', invite)).match(TOKENS) ?? [];

  for (const agent of AGENTS) {
    const { address } = production.host(agent);
    await production.run(agent, startAgent.replace('TOKEN', ofAgents).replace('10.77.0.4', address));
  }
  await awaitAgents(production, 'm1');

  assert.match(await production.run(OPERATOR, commandsOf('Use it')[0]!.replace('TOKEN', ofAlice)), /^hello$/m);
  await production.run(OPERATOR, commandsOf('Monitoring')[0]!.replace('TOKEN', ofReader));
  await awaitTargets(production, 3);
}

/** Follows docs/operate/teams.md. A colleague can then use the tasks of the team. */
async function addTeams(production: Production): Promise<void> {
  const [, acls] = /^\$ cat acls\.json\n([^$]*)/.exec(blocksOf('operate/teams.md', 'Teams')[0]!)!;
  await production.run('m1', `echo '${acls}' > /etc/mete/acls.json`);
  await production.run('m1', `sed -i 's/{/{"acls": "acls.json", /' /etc/mete/master.json`);
  await production.run('m1', 'systemctl restart mete-master');
  for (const agent of AGENTS) {
    await production.run(agent, `sed -i 's/{/{"task_users": "60578-61183", /' /etc/mete/agent.json`);
    await production.run(agent, 'systemctl restart mete-agent');
  }
  await awaitAgents(production);

  await production.run(OPERATOR, START_SITE);

  const [token] = (await production.run('m1', 'mete invite carol')).match(TOKENS)!;
  await production.run(OPERATOR, `mete join 10.77.0.1:5050 ${token}`);
  assert.match(await production.run(OPERATOR, 'mete run --role ads -- id -u'), /^6\d{4}$/m);
  await awaitSite(production);
  await production.run(OPERATOR, 'mete scale site 3');
  await production.await(OPERATOR, 'mete jobs', /3\/3 running/);
}

async function followPage(production: Production): Promise<void> {
  await setUp(production);
  await production.run(OPERATOR, START_SITE);
  const instances = await instancesOf(production);

  assert.match(await production.run('m1', commandsOf('Backup')[0]!), /2 agents/);
  await production.run('m1', 'systemctl stop mete-master; rm -rf /var/lib/mete-master /etc/mete; userdel mete');
  await startMaster(production);
  await production.run('m1', commandsOf('Restore')[0]!);
  await awaitAgents(production);
  await awaitSite(production);
  assert.deepEqual(await instancesOf(production), instances);

  await addTeams(production);
}

test('[B95] a production cluster, as in the documentation', { skip: NO_PRODUCTION, timeout: 900_000 }, async (t) => {
  await ensureDist();
  const production = await openProduction();
  t.after(() => production.close());

  try {
    await followPage(production);
  } catch (error) {
    t.diagnostic(await production.logs());
    throw error;
  }
});
