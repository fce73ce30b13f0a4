/** The shipped alert rules and dashboard, with a real Prometheus and a cluster that gets into every kind of trouble. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readFileSync, rmSync, writeFileSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startAgent, startMaster } from '../../src/index.js';
import { sendRequest } from '../../src/platform/tls/fetch.js';
import { Tls } from '../../src/platform/tls/tls.js';
import { mete } from '../clients/cli/run-mete.js';
import { NO_ETCD, startEtcd } from '../platform/ha/etcd-server.js';
import { createServerProcess, freePorts, hasProgram, missing } from '../platform/ha/server-process.js';
import { testAuthority } from '../platform/tls/certs.js';
import { until, waitFor } from '../wait.js';

const skip = hasProgram('prometheus') && hasProgram('promtool') ? NO_ETCD : missing('Prometheus is not installed');

const example = (name: string): string =>
  readFileSync(new URL(`../../docs/examples/monitoring/${name}`, import.meta.url), 'utf8');

/** The rules as shipped, but without their minutes and hours of waiting, and with any use counting as nearly full. */
const RULES = example('alerts.yml')
  .replace(/for: \w+/g, 'for: 0s')
  .replace('> 3600', '> 1')
  .replace(/> 0\.\d+/g, '> 0');

const SMALL = { resources: { cpus: 0.1, mem: 32 } };
const JOBS = [
  { name: 'checkout', restart: 'always', command: 'exit 1', ...SMALL },
  { name: 'huge', role: 'lab', command: 'true', resources: { cpus: 9999 } },
  { name: 'yearly', schedule: '0 0 1 1 *', command: 'false', ...SMALL },
];

async function startPrometheus(directory: string, ca: string, targets: readonly string[]) {
  const [rules, config] = [join(directory, 'alerts.yml'), join(directory, 'prometheus.yml')];
  const scrape = { job_name: 'mete', scheme: 'https', tls_config: { ca_file: ca }, static_configs: [{ targets }] };
  const global = { scrape_interval: '3s', evaluation_interval: '1s' };
  writeFileSync(rules, RULES);
  writeFileSync(config, JSON.stringify({ global, rule_files: [rules], scrape_configs: [scrape] }));

  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const has = async (expr: string): Promise<boolean> => {
    const response = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(expr)}`);
    return ((await response.json()) as { data: { result: unknown[] } }).data.result.length > 0;
  };
  const flags = [`--config.file=${config}`, `--web.listen-address=${address}`, `--storage.tsdb.path=${directory}/data`];
  const server = createServerProcess(['prometheus', ...flags], () => has('1').catch(() => false));
  await server.start();
  return { has, close: () => server.kill() };
}

test('each alert fires for its fault, and not on a healthy cluster', { skip }, async (t) => {
  const opened: { close(): Promise<unknown> }[] = [];
  const open = async <T extends (typeof opened)[number]>(starting: Promise<T>): Promise<T> => {
    opened.unshift(await starting);
    return starting;
  };
  t.after(async () => {
    for (const part of opened) await part.close();
  });

  const authority = testAuthority(t);
  const { directory } = authority;
  // It expires after a day.
  const files = authority.issue('m1');
  const secure = { tlsCert: files.cert, tlsKey: files.key, tlsCa: files.ca };
  const tls = new Tls(authority.issue('alice'));
  const read = async (url: string): Promise<string> => (await sendRequest(tls, url)).text();

  const etcd = await open(startEtcd('--quota-backend-bytes', String(2 * 2 ** 20)));
  const [store, acls] = [join(directory, 'store'), join(directory, 'acls.json')];
  writeFileSync(acls, '{}');
  const ofMasters = { ...secure, port: 0, zk: etcd.url('/mete'), store };
  const leader = await open(startMaster({ ...ofMasters, acls, agentReregisterTimeout: '10secs' }));
  await until(async () => (await read(`${leader.url}/metrics`)).includes('\nmete_master_leading 1'));
  const standby = await open(startMaster({ ...ofMasters, acls: '{}' }));
  const agent = await open(startAgent({ ...secure, master: leader.address }));
  const lost = await open(startAgent({ ...secure, master: leader.address }));

  const post = (path: string, body: object = {}) => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    return sendRequest(tls, leader.url + path, request);
  };
  const portOf = ({ address }: { address: string }): number => Number(address.split(':')[1]);

  const { has } = await open(
    startPrometheus(
      directory,
      files.ca,
      [leader, standby, agent, lost].map(({ address }) => address),
    ),
  );
  const unseen = new Set(RULES.match(/(?<=alert: )\w+/g));
  const fires = async (name: string, labels = ''): Promise<void> => {
    await waitFor(name, () => has(`ALERTS{alertstate="firing",alertname="${name}",${labels}}`));
    unseen.delete(name);
  };

  await fires('MeteBackupOld');
  assert.equal(
    (await mete('registry', 'backup', join(directory, 'backup'), '--zk', ofMasters.zk, '--store', store)).code,
    0,
  );
  await waitFor('no other alert', async () => !(await has('ALERTS{alertname!~".*(Filling|Expiring)"}')));
  for (const { address } of [leader, agent])
    await fires('MeteCertificateExpiring', `certificate="own",instance="${address}"`);
  await fires('MeteAgentDiskFilling');
  await fires('MeteMasterDiskFilling', 'setting="store"');

  await lost.close();
  assert.equal((await post('/apply', { jobs: JOBS })).status, 200);
  assert.equal((await post('/jobs/yearly/restart')).status, 200);
  await fires('MeteAgentMissing');
  await fires('MeteQueueStuck', 'role="lab"');
  await fires('MeteServiceFailing', 'name="checkout"');
  await fires('MeteServiceDegraded', 'name="checkout"');
  await fires('MeteServiceDown', 'name="checkout"');
  await fires('MeteScheduleFailing', 'name="yearly"');
  await fires('MeteRegistryFilling');
  await fires('MetePrincipalBudgetFilling', 'principal="alice"');
  assert.match(await read(`${leader.url}/jobs/checkout`), /"failing":\{"restarts":\d+\}/);

  const { panels } = JSON.parse(example('dashboard.json'));
  for (const { fieldConfig } of panels) assert.ok(Array.isArray(fieldConfig.overrides), "Grafana's schema requires it");
  for (const { expr } of panels.flatMap((panel) => panel.targets)) await waitFor(expr, () => has(expr));
  for (const { url } of [leader, agent])
    execFileSync('promtool', ['check', 'metrics'], { input: await read(`${url}/metrics`) });

  writeFileSync(
    acls,
    JSON.stringify({ register_frameworks: [{ principals: { type: 'NONE' }, roles: { values: ['lab'] } }] }),
  );
  const full = await open(startAgent({ ...secure, master: leader.address, port: portOf(lost), minFreeDisk: '1000TB' }));
  await fires('MeteJobsRefused', 'role="lab"');
  await fires('MeteAclsDiffer', `master="${standby.address}"`);
  await fires('MeteAgentDiskFull', `instance="${lost.address}"`);

  await standby.close();
  await fires('MeteTargetDown', `instance="${standby.address}"`);
  await fires('MeteNoStandby');

  const ofClient = ['--master', leader.url, '--tls-ca', files.ca, '--tls-cert', files.cert, '--tls-key', files.key];
  await mete('reserve', 'add', full.address, 'db', 'disk:1', ...ofClient);
  await mete('volume', 'create', full.address, 'db', 'orders', '1MB', ...ofClient);
  await until(async () => (await read(`${full.url}/state`)).includes('orders'));
  const workDir = join(directory, 'clone');
  cpSync(join(full.workDir, 'meta'), join(workDir, 'meta'), {
    recursive: true,
    filter: (path) => !/lock|commands/.test(path),
  });
  await open(startAgent({ ...secure, master: leader.address, workDir, reconfigurationPolicy: 'any' }));
  await fires('MeteAgentConflict');

  const db = { name: 'db', role: 'db', restart: 'always', command: 'sleep 600', volume: { path: 'data', size: '1MB' } };
  assert.equal((await post('/jobs', { ...db, ...SMALL })).ok, true);
  await until(async () => (await read(`${leader.url}/jobs/db`)).includes('"running":1'));

  await Promise.all([agent.close(), full.close()]);
  await fires('MeteNoAgents');
  await fires('MeteJobAwaitsAgent', 'role="db"');

  const dead = await open(startEtcd());
  await dead.kill();
  await open(startMaster({ ...ofMasters, operators: 'alice', port: portOf(standby), zk: dead.url('/mete') }));
  writeFileSync(files.key, 'no key');
  await fires('MeteMasterNotContending', `instance="${standby.address}"`);
  await fires('MeteElectionServerDown', `server="127.0.0.1:${dead.port}"`);
  await fires('MeteReloadFailed', 'part="certificates"');

  // Opening a pipe without a writer blocks, as a call to a silent file server does.
  const pipe = join(store, 'last-backup');
  rmSync(pipe);
  execFileSync('mkfifo', [pipe]);
  try {
    await fires('MeteFileSystemHung');
    await fires('MeteStoreFailing');
  } finally {
    const writer = openSync(pipe, 'r+');
    rmSync(pipe);
    closeSync(writer);
  }

  // The leader defragments a full etcd, which may free some space. So it is filled until a write stays blocked.
  let key = 0;
  await waitFor('a blocked write', async () => {
    await assert.rejects(async () => {
      for (;;) await etcd.control('put', `/other/${key++}`, 'x'.repeat(100_000));
    });
    void post('/jobs', { command: 'true', suspend: true, ...SMALL }).catch(() => undefined);
    return has('min_over_time(mete_registry_full[7s]) == 1');
  });
  await fires('MeteRegistryFull');

  await etcd.kill();
  await fires('MeteNoLeader');
  assert.deepEqual([...unseen], []);
});
