/** Follows docs/operate/high-availability.md, with a new authority, a failover and a restore after the loss of all data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { until } from '../wait.js';
import {
  addMaster,
  AGENTS,
  awaitAgents,
  awaitSite,
  awaitTargets,
  curlAs,
  curlWith,
  instancesOf,
  leaderOf,
  lose,
  MASTERS,
  NO_PRODUCTION,
  ONE_MASTER,
  openProduction,
  OPERATOR,
  type Production,
  prometheusCommands,
  setUp,
  stepsOf,
} from './production.js';

/** Machines start before etcd and the masters, and a network namespace has no cgroups in its /sys. */
const EXPECTED_WARNINGS = /no master names a leader|cannot limit cpus and memory|etcd/;

/** The responses of the listed instances of the service. */
async function pagesOf(production: Production): Promise<string> {
  const addresses = (await production.run(OPERATOR, 'mete services site')).match(/10\.77\.0\.\d+:\d+/g) ?? [];
  return production.run(OPERATOR, `for address in ${addresses.join(' ')}; do curl -s $address || true; done`);
}

/**
 * Whether etcd answers a machine or a user, at its port for clients and at that for peers. A machine asks itself,
 * because the port for peers compares the certificate with the sender's address.
 */
async function etcdAdmits(production: Production, name: string): Promise<boolean[]> {
  const isMachine = [...MASTERS, ...AGENTS].includes(name);
  const curl = isMachine ? curlWith('/etc/mete') : curlAs(name);
  const answers = async (port: number): Promise<boolean> => {
    const output = await production.run(
      isMachine ? name : OPERATOR,
      `${curl} https://10.77.0.1:${port}/version || true`,
    );
    return output.includes('etcdserver');
  };
  return [await answers(2379), await answers(2380)];
}

/** The machine m3 loses its disk, and joins again as m4, at the same address. */
async function replaceMaster(production: Production): Promise<void> {
  await lose(production, 'm3');
  await addMaster(production, 'm3', (text) => text.replaceAll('10.77.0.13', '10.77.0.3'));

  const health = `${curlWith('/etc/mete')} https://10.77.0.3:2379/health || true`;
  await until(async () => (await production.run('m3', health)).includes('"true"'));
  await until(async () => (await pagesOf(production)) === 'hello\nhello');
}

const COPY_AUTHORITIES = `for i in 1 2 3 4 5; do scp mete-certs/ca.crt 10.77.0.$i:/etc/mete; done
  for i in 1 2 3; do scp mete-certs/m$i/etcd-ca.crt 10.77.0.$i:/etc/mete; done`;

const COPY_CERTIFICATES = `for i in 1 2 3; do scp mete-certs/m$i/tls.* 10.77.0.$i:/etc/mete; done
  scp mete-certs/a1/tls.* 10.77.0.4:/etc/mete
  scp mete-certs/a2/tls.* 10.77.0.5:/etc/mete`;

const RESTART_ETCD = {
  machines: MASTERS,
  commands: `systemctl restart etcd
    cd /etc/mete && . ./etcd.env
    until ETCDCTL_API=3 etcdctl --endpoints $ETCD_ADVERTISE_CLIENT_URLS \\
      --cacert etcd-ca.crt --cert tls.crt --key tls.key endpoint health; do sleep 1; done`,
};

/** The stages of `mete certs rotate`, each with the steps that it prints. */
const ROTATION = [
  { machines: [OPERATOR], commands: `mete certs rotate trust\n${COPY_AUTHORITIES}` },
  RESTART_ETCD,
  { machines: [OPERATOR], commands: `mete certs rotate issue\n${COPY_CERTIFICATES}` },
  { machines: [OPERATOR], commands: `mete certs rotate finish\n${COPY_AUTHORITIES}` },
  RESTART_ETCD,
];

/** Each stage leaves the leader and the instances as they are. In the end, masters and etcd reject old certificates. */
async function replaceAuthority(production: Production): Promise<void> {
  const instances = await instancesOf(production);
  const leader = await leaderOf(production);
  await production.run(OPERATOR, 'mete certs revoke carol; cp -r mete-certs old');

  for (const step of ROTATION) {
    await production.follow(step);
    await awaitSite(production);
    assert.equal(await leaderOf(production), leader);
  }

  await production.run(OPERATOR, "echo '# edited' >> /etc/prometheus/prometheus.yml");
  await production.run(OPERATOR, prometheusCommands().slice(-2).join('\n'));
  await awaitTargets(production, 5);
  await production.run(OPERATOR, "grep '# edited' /etc/prometheus/prometheus.yml");

  await production.run(OPERATOR, 'for name in ops m2; do cp mete-certs/ca.crt old/$name; done');
  await production.run(OPERATOR, `! ${curlWith('old/ops')} -f https://10.77.0.1:5050/jobs`);
  await production.run(OPERATOR, `! ${curlWith('old/m2')} https://10.77.0.1:2379/version`);
  await production.run(OPERATOR, `! ${curlAs('carol')} -f https://10.77.0.1:5050/jobs`);

  // The instances have started under the old authority, and must still outlive a restart of their agent.
  for (const agent of AGENTS) await production.run(agent, 'systemctl restart mete-agent');
  await until(async () => (await production.run(OPERATOR, 'mete exec site.0 -- echo in || true')) === 'in');
  assert.deepEqual(await instancesOf(production), instances);
}

async function followPage(production: Production): Promise<void> {
  await setUp(production);
  await until(async () => (await pagesOf(production)) === 'hello\nhello');
  const instances = await instancesOf(production);

  for (const machine of [...MASTERS, ...AGENTS]) {
    const start = await production.run(machine, `sed '/^mete [a-z]* on https/q' /var/lib/units/mete-*.log`);
    const warnings = start.split('\n').filter((line) => line.includes('"warn"') && !EXPECTED_WARNINGS.test(line));
    assert.deepEqual(warnings, [], `the settings of ${machine}`);
  }
  assert.deepEqual(await etcdAdmits(production, 'm2'), [true, true]);
  for (const name of ['a1', 'ops']) assert.deepEqual(await etcdAdmits(production, name), [false, false], name);

  const password = `$(/opt/node -p 'require("./mete-certs/credentials.json").credentials[0].secret')`;
  await production.run(
    OPERATOR,
    `curl -sf --cacert mete-certs/ca.crt -u admin:${password} https://10.77.0.1:5050/jobs`,
  );

  await replaceAuthority(production);
  await replaceMaster(production);

  // The leader's machine is lost, with its member of etcd.
  const former = await leaderOf(production);
  production.host(former).cutFrom([]);
  await awaitSite(production);
  assert.equal(
    await production.run(
      OPERATOR,
      'mete run --context bob --role web --count 2 --keep-order -- printenv METE_INDEX 2> /dev/null',
    ),
    '0\n1',
  );
  production.host(former).heal();
  assert.deepEqual(await instancesOf(production), instances);

  const backup = await production.run('m1', stepsOf(ONE_MASTER, 'Backup')[0]!.commands);
  assert.match(backup, /2 agents\n.*backup\.json\.store: 1MB of files$/);
  const [stop = '', restore = '', start = ''] = stepsOf(ONE_MASTER, 'Restore')[0]!.commands.split('\n');
  await production.follow({ machines: MASTERS, commands: stop });
  for (const master of MASTERS)
    await production.run(master, 'systemctl stop etcd; rm -rf /var/lib/etcd/mete /mnt/mete/store');
  for (const master of MASTERS) await production.run(master, 'systemctl start etcd');
  assert.match(await production.run('m1', restore), /^etcds:.*\/mete: version \d+, 2 agents$/m);
  await production.follow({ machines: MASTERS, commands: start });

  await awaitAgents(production);
  assert.deepEqual(await instancesOf(production), instances);

  // Agents that start again have empty caches, so new instances need the restored store.
  for (const agent of AGENTS) await production.run(agent, 'systemctl restart mete-agent');
  await production.run(OPERATOR, 'mete scale --context alice site 3');
  await until(async () => (await pagesOf(production)) === 'hello\nhello\nhello');

  // etcd serves a renewed certificate without a restart.
  await production.run(OPERATOR, 'mete certs issue m1 --renew; scp mete-certs/m1/tls.* 10.77.0.1:/etc/mete');
  await production.run(OPERATOR, 'openssl x509 -in mete-certs/m1/tls.crt -pubkey -noout > renewed.pem');
  await production.run(OPERATOR, `${curlAs('m2')} --pinnedpubkey renewed.pem https://10.77.0.1:2379/version`);

  // A revoked master loses etcd, too.
  await production.run(OPERATOR, 'mete certs revoke m4; scp mete-certs/m1/etcd.crl 10.77.0.1:/etc/mete');
  assert.deepEqual(await etcdAdmits(production, 'm3'), [false, false]);
  assert.deepEqual(await etcdAdmits(production, 'm2'), [true, true]);
}

test(
  '[B95] standby masters with etcd, as in the documentation',
  { skip: NO_PRODUCTION, timeout: 1_200_000 },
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
