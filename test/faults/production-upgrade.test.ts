/** Follows the steps of docs/operate/upgrade.md on the cluster of docs/operate/high-availability.md. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';
import { sectionOf } from '../e2e/page.js';
import { until } from '../wait.js';
import {
  AGENTS,
  awaitAgents,
  awaitSite,
  curlAs,
  instancesOf,
  leaderOf,
  MASTERS,
  NO_PRODUCTION,
  ONE_MASTER,
  openProduction,
  OPERATOR,
  type Production,
  startCluster,
  stepsOf,
} from './production.js';

/** The commands in each item of the numbered list. */
function upgradeSteps(): string[][] {
  const items = sectionOf('operate/upgrade.md', 'Upgrades')
    .split(/^\d\. /m)
    .slice(1);
  return items.map((item) => [...item.matchAll(/`([^`]+)`/g)].map(([, code]) => code!));
}

/** The machines reach no registry, so this package of the built clone finds its dependencies in `/opt/node_modules`. */
async function pack(production: Production): Promise<void> {
  const { name, version, type, bin, exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  await production.run(
    OPERATOR,
    `mkdir package && echo '${JSON.stringify({ name, version, type, bin, exports })}' > package/package.json
    ln -s /opt/clone/dist /opt/clone/docs /opt/clone/build package
    tar -ch --hard-dereference --exclude '*.map' --exclude '*.d.ts' package | gzip -1 > /mnt/mete/package.tgz`,
  );
}

async function install(production: Production, machine: string): Promise<void> {
  const { commands } = stepsOf(ONE_MASTER, 'Installation')[0]!;
  const [file] = /\S+\.tgz/.exec(commands)!;
  await production.run(machine, `cp /mnt/mete/package.tgz ${file}; ln -s clone/node_modules /opt/node_modules`);
  await production.run(machine, `export npm_config_offline=true\n${commands}`);
  assert.match(await production.run(machine, '/usr/local/bin/mete --version'), /^mete /);
}

async function followPage(production: Production): Promise<void> {
  await startCluster(production);
  await pack(production);
  const instances = await instancesOf(production);
  const [[backup, flag], [restartMaster, health], [restartAgent]] = upgradeSteps() as [string[], string[], string[]];

  await production.follow(stepsOf(ONE_MASTER, 'Backup')[0]!);
  assert.match(await production.run('m2', `${backup} ${flag} /etc/mete/master.json`), /2 agents/);

  const leader = await leaderOf(production);
  for (const master of [...MASTERS.filter((name) => name !== leader), leader]) {
    await install(production, master);
    await production.run(master, restartMaster!);

    const url = `https://${production.host(master).address}:5050${health}`;
    await until(async () => (await production.run(OPERATOR, `${curlAs('ops')} -f ${url} && echo up || true`)) === 'up');
    await production.run(
      master,
      'grep -q /opt/mete-.*/lib/node_modules/mete /proc/$(cat /var/lib/units/mete-master.pid)/maps',
    );
  }

  for (const agent of AGENTS) {
    await install(production, agent);
    await production.run(agent, restartAgent!);
  }

  await install(production, OPERATOR);
  await awaitAgents(production);
  await awaitSite(production);
  assert.deepEqual(await instancesOf(production), instances);
  assert.equal(await production.run(OPERATOR, 'mete run --context bob --role web -- echo new 2> /dev/null'), 'new');
}

test('a production cluster is upgraded to a package', { skip: NO_PRODUCTION, timeout: 1_200_000 }, async (t) => {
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
