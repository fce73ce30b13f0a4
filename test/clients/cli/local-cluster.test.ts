/** Local clusters: errors at start, and log files. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type LocalClusterOptions, ownEnvironment, startLocalCluster } from '../../../src/daemon/local-cluster.js';
import { upConfigOf } from '../../../src/clients/cli/daemons/up.js';
import { commandContext } from '../../builders.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-test-'));
after(() => rmSync(directory, { recursive: true, force: true }));

/** A fake `mete` program. */
function optionsWith(program: string): LocalClusterOptions {
  const path = join(directory, `${Math.random().toString(36).slice(2)}.mjs`);
  writeFileSync(path, program);
  const self = { execPath: process.execPath, args: [path] };
  const flags = { masterFlags: [], agentFlags: [] };
  return { agents: 1, ip: '127.0.0.1', port: 0, resourcesOf: () => 'cpus:1', workDir: undefined, self, ...flags };
}

test('reports the error of a process that fails to start', async () => {
  const failed = { code: 'ADDRESS_IN_USE', field: 'address', value: 'h:1', reason: 'in use', hint: 'take another' };
  const options = optionsWith(`process.send({ failed: ${JSON.stringify(failed)} }); process.exitCode = 75;
process.disconnect();`);
  await assert.rejects(startLocalCluster(options), { message: 'ADDRESS_IN_USE: address "h:1": in use; take another' });
});

test('keeps the log file that an error refers to', async () => {
  const error = await startLocalCluster(optionsWith('console.error("a crash"); process.exit(3);')).then(
    () => assert.fail('it started'),
    (reason: Error) => reason,
  );
  const [, log = ''] = /"a crash": it exited with exit code 3; see (\S+)$/.exec(error.message) ?? [];
  assert.equal(readFileSync(log, 'utf8'), 'a crash\n');
  rmSync(join(log, '..'), { recursive: true });
});

test('passes its log file to each process, for the web UI', async () => {
  const program = `const at = process.argv.indexOf('--external-log-file');
console.log(process.argv[2], process.argv[at + 1]); process.send({ ready: 'h:1' }); process.on('disconnect', () => {});
setInterval(() => {}, 1000);`;
  const cluster = await startLocalCluster(optionsWith(program));
  const logs = ['master', 'agent-1'].map((name) => join(cluster.workDir, `${name}.log`));
  const said = logs.map((log) => readFileSync(log, 'utf8'));
  await cluster.close();
  assert.deepEqual(said, [`master ${logs[0]}\n`, `agent ${logs[1]}\n`]);
  assert.equal(existsSync(cluster.workDir), false);
});

test('variables for another cluster have no effect', () => {
  const own = { PATH: '/bin', METE_ROLE_SORTER: 'hdrf' };
  const others = { METE_CREDENTIAL: 'c', MESOS_CREDENTIAL: 'c', METE_TLS_CA: 'ca', METE_ZK: 'zk', MESOS_ZK: 'zk' };
  assert.deepEqual(ownEnvironment({ ...own, ...others }), own);
  const withPrincipals = { ...own, METE_CREDENTIALS: 'all', METE_CREDENTIAL: 'c' };
  assert.deepEqual(ownEnvironment(withPrincipals), withPrincipals, 'its master may require the credential');
});

test('certificates of a client do not make a cluster of its own use TLS', () => {
  const configIn = (environment: Record<string, string>, flags: object = {}): unknown[] => {
    const context = commandContext({ environment });
    const { tlsCert, tlsCa } = upConfigOf({ ...flags }, context);
    return [tlsCert, tlsCa];
  };
  assert.deepEqual(configIn({ METE_TLS_CA: 'ca' }), [undefined, undefined]);
  assert.deepEqual(configIn({ METE_TLS_CA: 'ca', METE_TLS_CERT: 'c' }), ['c', 'ca']);
  assert.deepEqual(configIn({ METE_TLS_CA: 'ca' }, { tlsCert: 'c' }), ['c', 'ca']);
  assert.deepEqual(configIn({}, { tlsCa: 'ca' }), [undefined, 'ca'], 'the master reports what is missing');
});
