/** Certificates that `mete certs` makes and revokes. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { AGENT_SETTINGS } from '../../../src/daemon/settings/agent-settings.js';
import { loadConfig } from '../../../src/daemon/settings/config.js';
import { MASTER_SETTINGS } from '../../../src/daemon/settings/master-settings.js';
import { issueCertificate } from '../../../src/platform/tls/certificates.js';
import { isPasswordOf, readHash } from '../../../src/platform/tls/password-hash.js';
import { certificateId } from '../../../src/platform/tls/revocation.js';
import { Tls } from '../../../src/platform/tls/tls.js';
import { mete, type Printed } from './run-mete.js';

interface Secrets {
  readonly credentials: readonly { readonly secret: string }[];
}

interface Entry {
  readonly principal: string;
  readonly secret_hash: string;
}

function certsIn(t: TestContext): { dir: string; certs: (...args: string[]) => Promise<Printed> } {
  const parent = mkdtempSync(join(tmpdir(), 'mete-certs-'));
  t.after(() => rmSync(parent, { recursive: true, force: true }));
  const dir = join(parent, 'certs');
  return { dir, certs: (...args) => mete('certs', ...args, '--dir', dir) };
}

function serial(path: string): string {
  return new X509Certificate(readFileSync(path)).serialNumber;
}

test('[B95] two commands make the certificates and settings of a cluster', async (t) => {
  const { dir, certs } = certsIn(t);
  assert.equal((await certs('init')).code, 0);
  const { code, out } = await certs('issue', 'm1=10.77.0.1,m1.lan', 'ops');
  assert.equal(code, 0);
  assert.match(out, /m1: for a master, 10\.77\.0\.1, m1\.lan, localhost, 127\.0\.0\.1, ::1, 365 days/);
  assert.match(out, /ops: for a user, 365 days/);
  const secrets = ['tls.key', 'credentials.json', 'executors.key'].map((name) => `m1/${name}`);
  for (const name of ['ca.key', 'credentials.json', 'ops/tls.key', ...secrets]) {
    assert.equal(statSync(join(dir, name)).mode & 0o777, 0o600, name);
  }
  assert.ok(!existsSync(join(dir, 'ops', 'master.json')) && !existsSync(join(dir, 'm1', 'ca.key')));
  const master = loadConfig(MASTER_SETTINGS, {}, {}, join(dir, 'm1', 'master.json'));
  assert.equal(master.tlsKey, join(dir, 'm1', 'tls.key'));
  assert.equal(master.credentials, join(dir, 'm1', 'credentials.json'));
  const agent = loadConfig(AGENT_SETTINGS, {}, {}, join(dir, 'm1', 'agent.json'));
  assert.equal(agent.tlsCa, join(dir, 'm1', 'ca.crt'));
  assert.ok(master.authenticateHttpReadwrite && agent.authenticateHttpReadwrite);
});

test('[B95] existing certificates are replaced only on request, and keep their hosts then', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  await certs('issue', 'm1=10.77.0.1');
  const path = join(dir, 'm1', 'tls.crt');
  const first = serial(path);
  const again = await certs('issue', 'm1=10.77.0.1');
  assert.match(again.err, /m1\/tls\.crt.*exists already; add --renew/);
  assert.match((await certs('init')).err, /ca\.crt.*exists already/);
  assert.equal(serial(path), first);
  assert.match((await certs('issue', 'm1', '--renew')).out, /for a master, 10\.77\.0\.1, localhost/);
  assert.notEqual(serial(path), first);
});

test('[B95] machines that are not for the master get no password, and certificates only for agents', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  const { out } = await certs('issue', 'm1=10.77.0.1', 'm2=10.77.0.2', 'ops');
  assert.match(out, /m1: for a master.*\n.*m2: for an agent.*\n.*ops: for a user/);
  assert.ok(existsSync(join(dir, 'm1', 'credentials.json')));
  const secret = (JSON.parse(readFileSync(join(dir, 'credentials.json'), 'utf8')) as Secrets).credentials[0]!.secret;
  for (const file of readdirSync(join(dir, 'm2'))) {
    assert.ok(!readFileSync(join(dir, 'm2', file), 'utf8').includes(secret), file);
  }
  const agent = loadConfig(AGENT_SETTINGS, {}, {}, join(dir, 'm2', 'agent.json'));
  assert.ok(agent.tlsRequirePurpose && agent.httpCredentials === undefined);
  assert.match((await certs('issue', 'm2', '--renew', '--for', 'master')).out, /m2: for a master, 10\.77\.0\.2/);
  const standby = loadConfig(MASTER_SETTINGS, {}, {}, join(dir, 'm2', 'master.json'));
  assert.ok(existsSync(standby.credentials!));
  assert.match((await certs('issue', 'm2', '--renew')).out, /m2: for a master/);
  await certs('issue', 'm2', '--renew', '--for', 'agent');
  assert.ok(!existsSync(join(dir, 'm2', 'credentials.json')));
  assert.match((await certs('issue', 'dev', '--for', 'agent')).err, /dev has no host; write dev=HOST/);
  assert.match((await certs('issue', 'm4=10.77.0.4', '--for', 'user')).err, /m4 has hosts, and users have none/);
});

test('[B90] masters get hashes of the passwords: the same ones until a password changes', async (t) => {
  const { dir, certs } = certsIn(t);
  const textOf = (...path: string[]): string => readFileSync(join(dir, ...path), 'utf8');
  const hashOf = (name: string): string => {
    const [entry, ...more] = (JSON.parse(textOf(name, 'credentials.json')) as { credentials: Entry[] }).credentials;
    assert.deepEqual([Object.keys(entry!), more], [['principal', 'secret_hash'], []]);
    return entry!.secret_hash;
  };
  const password = (): string => (JSON.parse(textOf('credentials.json')) as Secrets).credentials[0]!.secret;
  await certs('init');
  await certs('issue', 'm1=10.77.0.1');
  await certs('issue', 'm2=10.77.0.2', '--for', 'master');
  assert.ok(isPasswordOf(password(), readHash(hashOf('m1'))!));
  assert.equal(hashOf('m1'), hashOf('m2'));
  assert.equal(textOf('m1', 'sessions.key'), textOf('m2', 'sessions.key'));
  const former = password();
  const { out } = await certs('password');
  assert.match(out, /^changed the password of admin: see .*\nnext: copy .*m1\/credentials.json, .*m2\/cred.* to/);
  assert.notEqual(password(), former);
  assert.ok(isPasswordOf(password(), readHash(hashOf('m1'))!));
  assert.equal(hashOf('m1'), hashOf('m2'));
});

test('a password can be removed, and revoke says so', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  await certs('issue', 'm1=10.77.0.1', 'eve');
  for (const name of ['dave', 'eve']) await certs('password', name);
  assert.match((await certs('revoke', 'dave')).err, /use mete certs password dave --remove/);
  assert.match((await certs('revoke', 'eev')).err, /name "eev": it has no certificate in /);
  assert.match((await certs('revoke', 'eve')).out, /eve also has a password/);
  for (const name of ['dave', 'eve']) assert.match((await certs('password', name, '--remove')).out, /^removed/);
  assert.doesNotMatch(readFileSync(join(dir, 'm1', 'credentials.json'), 'utf8'), /"dave"|"eve"/);
  assert.match((await certs('password', 'dave', '--remove')).err, /it has no password/);
  assert.match((await certs('password', '--remove')).err, /the only password/);
});

test('[B90] a password of its own is stored only as a hash', async (t) => {
  const { dir, certs } = certsIn(t);
  assert.match((await certs('password')).err, /it has no passwords; run mete certs init first/);
  await certs('init');
  const path = join(dir, 'new');
  writeFileSync(path, 'my own\n', { mode: 0o600 });
  assert.equal((await certs('password', 'ops', '--secret-file', path)).out, 'added the password of ops');
  const { credentials } = JSON.parse(readFileSync(join(dir, 'credentials.json'), 'utf8')) as { credentials: Entry[] };
  assert.ok(isPasswordOf('my own', readHash(credentials[1]!.secret_hash)!));
  const printed = JSON.parse((await mete('certs', 'hash', 'dev', '--secret-file', path)).out) as Entry;
  assert.equal(printed.principal, 'dev');
  assert.ok(isPasswordOf('my own', readHash(printed.secret_hash)!));
});

/** Replaces a certificate by one as earlier versions issued it. */
function issueFormer(dir: string, name: string, hosts: readonly string[]): void {
  const read = (file: string): string => readFileSync(join(dir, file), 'utf8');
  const made = issueCertificate({ cert: read('ca.crt'), key: read('ca.key') }, { name, hosts, days: 9 });
  writeFileSync(join(dir, name, 'tls.crt'), made.cert);
  writeFileSync(join(dir, name, 'tls.key'), made.key);
}

test('[B95] certificates of earlier versions keep their use until they are renewed with a purpose', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  await certs('issue', 'm1=10.77.0.1', 'm2=10.77.0.2');
  for (const [name, host] of [
    ['m1', '10.77.0.1'],
    ['m2', '10.77.0.2'],
  ] as const)
    issueFormer(dir, name, [host]);
  const settings = (name: string): unknown => JSON.parse(readFileSync(join(dir, name, 'agent.json'), 'utf8'));
  const { out } = await certs('issue', 'm2', '--renew');
  assert.match(out, /m2: for any purpose, .*\n +add --for master or --for agent/);
  assert.ok(!('tls_require_purpose' in (settings('m2') as object)));
  assert.match((await certs('issue', 'm2', '--renew', '--for', 'agent')).out, /m2: for an agent/);
  assert.match((await certs('issue', 'm3=10.77.0.3')).out, /m3: for an agent/);
  assert.ok(!('tls_require_purpose' in (settings('m3') as object)));
  assert.match((await certs('issue', 'm1', '--renew', '--for', 'master')).out, /m1: for a master/);
  assert.ok('tls_require_purpose' in (settings('m1') as object));
});

test('[B95] settings that the operator has changed are kept', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  await certs('issue', 'm1=10.77.0.1');
  const path = join(dir, 'm1', 'master.json');
  const changed = readFileSync(path, 'utf8').replace('{', '{ "cluster": "lab",');
  writeFileSync(path, changed);
  await certs('issue', 'm1', '--renew');
  assert.equal(readFileSync(path, 'utf8'), changed);
});

test('[B95] revoking a certificate adds a list to the authorities of all machines', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  await certs('issue', 'm1=10.77.0.1', 'ops', 'dev');
  assert.equal((await certs('revoke', 'ops')).code, 0);
  assert.equal((await certs('revoke', 'dev')).code, 0);
  const list = readFileSync(join(dir, 'm1', 'ca.crt'), 'utf8');
  assert.equal(list.match(/BEGIN X509 CRL/g)?.length, 1);
  assert.equal(list, readFileSync(join(dir, 'ca.crt'), 'utf8'));
  assert.equal((JSON.parse(readFileSync(join(dir, 'revoked.json'), 'utf8')) as unknown[]).length, 2);
  assert.equal((await certs('issue', 'm2=10.77.0.2')).code, 0);
});

test('[B95] a revocation keeps other authorities of ca.crt with their lists', async (t) => {
  const [own, other] = [certsIn(t), certsIn(t)];
  for (const { certs } of [own, other]) {
    await certs('init');
    await certs('issue', 'ann', 'bob');
  }
  await other.certs('revoke', 'ann');
  const appended = readFileSync(join(other.dir, 'ca.crt'), 'utf8');
  const path = join(own.dir, 'ca.crt');
  writeFileSync(path, readFileSync(path, 'utf8') + appended);
  for (const name of ['ann', 'bob']) assert.equal((await own.certs('revoke', name)).code, 0);
  const text = readFileSync(path, 'utf8');
  assert.ok(text.endsWith(appended));
  assert.equal(text.match(/BEGIN X509 CRL/g)?.length, 2);
});

test('[B95] a revocation covers the certificates that a name had before its renewals, and no others', async (t) => {
  const { dir, certs } = certsIn(t);
  const idOf = (name: string): string => certificateId(new X509Certificate(readFileSync(join(dir, name, 'tls.crt'))));
  await certs('init');
  await certs('issue', 'm1=10.77.0.1', 'ann', 'bob');
  const first = idOf('ann');
  assert.match((await certs('issue', 'ann', 'm1', '--renew')).out, /copy only .*m1.tls\.\*/);
  const second = idOf('ann');
  await certs('revoke', 'ann');
  await certs('issue', 'ann', '--renew');
  const { revoked } = new Tls({ ca: join(dir, 'ca.crt') });
  const ids = [first, second, idOf('ann'), idOf('bob'), idOf('m1')];
  assert.deepEqual(
    ids.map((id) => revoked.has(id)),
    [true, true, false, false, false],
  );
});

test('[B95] certificates whose directory is gone can be revoked, and count when purposes are chosen', async (t) => {
  const { dir, certs } = certsIn(t);
  const handOver = (name: string): string => {
    const id = certificateId(new X509Certificate(readFileSync(join(dir, name, 'tls.crt'))));
    rmSync(join(dir, name), { recursive: true });
    return id;
  };
  await certs('init');
  await certs('issue', 'ann');
  rmSync(join(dir, 'renewed.json')); // as in earlier releases
  await certs('issue', 'm1=10.77.0.1', 'bob');
  const ids = ['ann', 'bob', 'm1'].map(handOver);
  await certs('issue', 'ann');
  assert.equal((await certs('revoke', 'ann', 'bob')).code, 0);
  const { revoked } = new Tls({ ca: join(dir, 'ca.crt') });
  assert.deepEqual(
    ids.map((id) => revoked.has(id)),
    [true, true, false],
  );
  assert.match((await certs('issue', 'm2=10.77.0.2')).out, /m2: for an agent/);
});

test('[B95] a certificate ends with its authority at the latest', async (t) => {
  const { dir, certs } = certsIn(t);
  const endOf = (path: string): number => Date.parse(new X509Certificate(readFileSync(join(dir, path))).validTo);
  await certs('init', '--days', '30');
  assert.match((await certs('issue', 'ann')).out, /30 days\n {2}it ends with the authority/);
  assert.equal(Math.round((endOf('ann/tls.crt') - endOf('ca.crt')) / 3_600_000), 0);
});

test('[B95] invalid names, hosts and lifetimes are rejected before anything is written', async (t) => {
  const { dir, certs } = certsIn(t);
  assert.match((await certs('issue', 'm1')).err, /run mete certs init first/);
  await certs('init');
  assert.match((await certs('issue', 'm1=10.77.0.1', '../x=h')).err, /"\.\.\/x": it is not a name/);
  assert.match((await certs('issue', 'm1=10.77.0.1,a b')).err, /neither a host name nor an IP address/);
  assert.match((await certs('issue', 'm1', '--days', '0')).err, /--days/);
  assert.ok(!existsSync(join(dir, 'm1')));
});

const MEMBERS = ['m1=10.77.0.1', 'm2=m2.lan,10.77.0.2'];

test('[B95] with --etcd, masters get the settings of etcd, and agents the addresses of the masters', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  assert.equal((await certs('issue', '--etcd', ...MEMBERS, '--set', 'history-dir=/mnt/history')).code, 0);
  assert.equal((await certs('issue', 'a1=10.77.0.4', 'ops', '--set', 'attributes=rack:1')).code, 0);
  const read = (path: string): string => readFileSync(join(dir, path), 'utf8');

  const master = JSON.parse(read('m2/master.json')) as Record<string, unknown>;
  assert.deepEqual(
    [master['zk'], master['ip'], master['hostname'], master['history_dir']],
    ['etcds://10.77.0.1:2379,10.77.0.2:2379/mete', '10.77.0.2', 'm2.lan', '/mnt/history'],
  );
  assert.match(read('m2/etcd.env'), /^ETCD_INITIAL_CLUSTER=m1=https:..10.77.0.1:2380,m2=https:..10.77.0.2:2380$/m);

  const agent = JSON.parse(read('a1/agent.json')) as Record<string, unknown>;
  assert.deepEqual([agent['master'], agent['attributes']], ['10.77.0.1:5050,10.77.0.2:5050', 'rack:1']);
  assert.ok(!existsSync(join(dir, 'a1/etcd.env')));

  const files = ['m2/master.json', 'm2/etcd.env', 'm2/etcd.crl'];
  const before = files.map(read);
  assert.equal((await certs('issue', 'm2', '--renew')).code, 0);
  assert.deepEqual(files.map(read), before);
});

test('a new master keeps the edited settings of another one, with its own addresses', async (t) => {
  const { dir, certs } = certsIn(t);
  const settings = (name: string) => JSON.parse(readFileSync(join(dir, name, 'master.json'), 'utf8'));
  await certs('init');
  await certs('issue', '--etcd', 'm1=10.77.0.1');

  const edited = { ...settings('m1'), work_dir: '/data', weights: 'ads=2', advertise_ip: '10.77.0.1' };
  mkdirSync(join(dir, 'm2'));
  writeFileSync(join(dir, 'm2/master.json'), JSON.stringify({ ...edited, zk: 'etcds://me:pw@10.77.0.1:2379/prod' }));
  assert.match((await certs('issue', '--etcd', 'm2=10.77.0.2')).out, /a\s+copy\s+would\s+undo/);

  const own = { ip: '10.77.0.2', hostname: '10.77.0.2', advertise_ip: '10.77.0.2' };
  assert.deepEqual(settings('m2'), { ...edited, ...own, zk: 'etcds://me:pw@10.77.0.1:2379,10.77.0.2:2379/prod' });
});

test('the settings of all machines follow a new address and a replaced master', async (t) => {
  const { dir, certs } = certsIn(t);
  const read = (name: string): string => readFileSync(join(dir, name), 'utf8');
  const settings = (name: string) => JSON.parse(read(name));
  const having = (text: string): string[] =>
    ['m1/master.json', 'm1/etcd.env', 'm2/master.json', 'm2/etcd.env', 'a1/agent.json', 'a2/agent.json'].filter(
      (name) => read(name).includes(text),
    );
  await certs('init');
  await certs('issue', '--etcd', 'm1=10.77.0.1', 'm2=10.77.0.2', 'm3=10.77.0.3');
  await certs('issue', 'a1=10.77.0.4');
  await certs('issue', 'a2=10.77.0.5', '--set', 'ip=0.0.0.0', '--set', 'master=masters.lan:5050');
  writeFileSync(join(dir, 'm2/etcd.env'), `${read('m2/etcd.env')}ETCD_QUOTA_BACKEND_BYTES=1\n`);

  const moved = await certs('issue', 'a1=10.77.0.44', 'a2=10.77.0.55', 'm2=10.77.0.22', '--renew');
  assert.match(moved.out, /settings of a1, a2, m1, m2, m3 have changed/);
  assert.doesNotMatch(moved.out, /copy only/);
  assert.deepEqual([settings('a1/agent.json').ip, settings('a1/agent.json').hostname], ['10.77.0.44', '10.77.0.44']);
  assert.deepEqual([settings('a2/agent.json').ip, settings('a2/agent.json').master], ['0.0.0.0', 'masters.lan:5050']);
  assert.deepEqual([having('10.77.0.2:'), having('10.77.0.2"')], [[], []]);
  assert.match(read('m2/etcd.env'), /^ETCD_LISTEN_PEER_URLS=https:..10.77.0.22:2380$[^]*^ETCD_QUOTA_BACKEND_BYTES=1$/m);

  assert.match((await certs('revoke', 'm3')).out, /settings of a1, m1, m2 have changed/);
  await certs('issue', '--etcd', 'm4=10.77.0.6');
  assert.deepEqual(having('10.77.0.3'), []);
  assert.equal(settings('a1/agent.json').master, '10.77.0.1:5050,10.77.0.22:5050,10.77.0.6:5050');
  for (const name of ['m1', 'm4']) {
    assert.equal(settings(`${name}/master.json`).zk, 'etcds://10.77.0.1:2379,10.77.0.22:2379,10.77.0.6:2379/mete');
    assert.match(read(`${name}/etcd.env`), /^ETCD_INITIAL_CLUSTER=m1=[^,]*,m2=[^,]*,m4=[^,]*$/m);
  }
});

test('[B95] invalid uses of --etcd and --set are rejected before anything is written', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  const before = readdirSync(dir);
  const cases: [string[], RegExp][] = [
    [['ops', '--set', 'acls=acls.json'], /users have no settings/],
    [['--etcd', 'm1=m1.lan'], /it has no IP address/],
    [['--etcd', '--for', 'agent', ...MEMBERS], /are masters/],
    [['--etcd', ...MEMBERS, '--set', 'acls'], /write NAME=VALUE/],
    [['--etcd', ...MEMBERS, '--set', 'attributes=rack:1'], /no setting of mete master/],
  ];

  for (const [args, expected] of cases) assert.match((await certs('issue', ...args)).err, expected);
  assert.deepEqual(readdirSync(dir), before);
});

test('a new authority takes three stages, in which certificates keep their names, ends and revocations', async (t) => {
  const { dir, certs } = certsIn(t);
  const certificateOf = (name: string) => new X509Certificate(readFileSync(join(dir, name, 'tls.crt')));
  const trust = (file = 'm1/ca.crt') => new Tls({ ca: join(dir, file) });
  const accepts = (one: X509Certificate): boolean[] =>
    [trust(), trust('m1/etcd-ca.crt')].map(({ material }) =>
      material.ca.some((pem) => one.verify(new X509Certificate(pem).publicKey)),
    );

  await certs('init');
  await certs('issue', '--etcd', 'm1=10.77.0.1');
  await certs('issue', 'guest', 'leaver', '--days', '7');
  const old = { m1: certificateOf('m1'), guest: certificateOf('guest'), leaver: certificateOf('leaver') };
  assert.match((await certs('rotate', 'issue')).err, /the next stage is trust/);

  assert.match((await certs('rotate', 'trust')).out, /restart etcd/);
  const both = trust().material.ca;
  const imported = new X509Certificate(readFileSync(/- import\s+(\S+)/.exec((await certs('rotate', 'trust')).out)[1]));
  await certs('revoke', 'leaver');
  assert.deepEqual([trust().material.ca, trust().material.crl.length], [both, 2]);
  assert.match((await certs('rotate', 'finish')).err, /the next stage is issue/);

  assert.match((await certs('rotate', 'issue')).out, /not renewed.*leaver/);
  assert.ok(certificateOf('m1').verify(imported.publicKey));
  assert.deepEqual([old.m1, certificateOf('m1')].flatMap(accepts), [true, true, true, true]);
  assert.equal(certificateOf('m1').subjectAltName, old.m1.subjectAltName);
  assert.equal(
    Math.round((Date.parse(certificateOf('guest').validTo) - Date.parse(old.guest.validTo)) / 86_400_000),
    0,
  );

  await certs('rotate', 'finish');
  await certs('issue', 'later');
  assert.deepEqual([old.m1, certificateOf('later')].flatMap(accepts), [false, false, true, true]);

  // Jobs have the id of the certificate that submitted them.
  await certs('revoke', 'guest');
  for (const one of [old.leaver, old.guest, certificateOf('guest')]) assert.ok(trust().revoked.has(certificateId(one)));
});

test('agents get the port that --set has given the masters', async (t) => {
  const { dir, certs } = certsIn(t);
  await certs('init');
  await certs('issue', '--etcd', ...MEMBERS, '--set', 'port=15050');
  await certs('issue', '--etcd', 'm1', '--renew');
  await certs('issue', 'm2', '--renew', '--set', 'port=16050');
  await certs('issue', 'a1=10.77.0.4', '--set', 'port=15051');

  assert.match(readFileSync(join(dir, 'a1/agent.json'), 'utf8'), /"master": "10.77.0.1:15050,10.77.0.2:16050"/);
});

test('the revocation of a user warns that their jobs need a takeover', async (t) => {
  const { certs } = certsIn(t);
  await certs('init');
  await certs('issue', 'm1=10.77.0.1', 'dave');

  assert.match((await certs('revoke', 'dave')).out, /start no more instances.*takes it over with mete apply/s);
  assert.doesNotMatch((await certs('revoke', 'm1')).out, /jobs/);
});

test('all masters get the operators of the first: admin, and the first user named with it', async (t) => {
  const { dir, certs } = certsIn(t);
  const operatorsOf = (name: string): unknown =>
    loadConfig(MASTER_SETTINGS, {}, {}, join(dir, name, 'master.json')).operators;
  await certs('init');
  assert.match((await certs('issue', 'm1=10.77.0.1', 'ops', 'ann')).out, /the operators are admin, ops;/);
  await certs('issue', 'm2=10.77.0.2', '--for', 'master');
  await certs('issue', 'm3=10.77.0.3', '--for', 'master', '--set', 'acls={}');
  await certs('issue', 'bob', 'm1', '--renew');
  assert.deepEqual(['m1', 'm2', 'm3'].map(operatorsOf), [['admin', 'ops'], ['admin', 'ops'], undefined]);
});
