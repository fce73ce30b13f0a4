/**
 * An etcd with TLS and users admits masters, agents and clients with the permissions that
 * docs/operate/high-availability.md names. Of Debian's service, only what starts the server is imitated.
 */
import assert from 'node:assert/strict';
import { chmodSync, cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { waitFor } from '../e2e/ground.js';
import { NO_ETCD } from '../platform/ha/etcd-server.js';
import { NO_NETWORK, openNetwork } from './network.js';
import { openTerminal, type Terminal } from './terminal.js';

const MACHINES = 2;

/** A copy of /etc that the commands may change, and the directory that etcd's package makes. */
const OWN_FILES = `
mkdir /var/lib/etc /var/lib/work /var/lib/etcd
mount -t overlay -o lowerdir=/etc,upperdir=/var/lib/etc,workdir=/var/lib/work mete-etc /etc
mount -t tmpfs mete-log /var/log
chown etcd /var/lib/etcd`;

/** As the unit of Debian's package starts the server, with the variables of /etc/default/etcd. */
const SYSTEMCTL = `#!/bin/sh
set -a
. /etc/default/etcd
ETCD_NAME=machine ETCD_DATA_DIR=/var/lib/etcd/default
setpriv --reuid etcd --regid etcd --clear-groups etcd > /var/log/etcd.log 2>&1 &
until grep -q 'serving client requests' /var/log/etcd.log; do sleep 0.1; done
`;

const START_ETCD = `
install -o etcd -m 400 -t /var/lib/etcd /etc/mete/ca.crt /etc/mete/tls.crt /etc/mete/tls.key
cat >> /etc/default/etcd <<END
ETCD_LISTEN_CLIENT_URLS=https://10.77.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=https://10.77.0.1:2379
ETCD_CLIENT_CERT_AUTH=true
ETCD_TRUSTED_CA_FILE=/var/lib/etcd/ca.crt
ETCD_CERT_FILE=/var/lib/etcd/tls.crt
ETCD_KEY_FILE=/var/lib/etcd/tls.key
ETCD_AUTO_COMPACTION_RETENTION=1m
END
systemctl restart etcd

export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=https://10.77.0.1:2379
export ETCDCTL_CACERT=/etc/mete/ca.crt ETCDCTL_CERT=/etc/mete/tls.crt ETCDCTL_KEY=/etc/mete/tls.key
etcdctl user add root:secret0
etcdctl user grant-role root root
etcdctl role add master
etcdctl role grant-permission master --prefix=true readwrite /mete/
etcdctl user add master:secret1
etcdctl user grant-role master master
etcdctl role add reader
etcdctl role grant-permission reader --prefix=true read /mete/json.info_
etcdctl user add reader:secret2
etcdctl user grant-role reader reader
etcdctl auth enable`;

const WRITER = 'etcds://master:secret1@10.77.0.1:2379/mete';
const READER = 'etcds://reader:secret2@10.77.0.1:2379/mete';

async function succeed(terminal: Terminal, command: string): Promise<string> {
  const { code, output } = await terminal.run(command);
  assert.equal(code, 0, `${command}\n${output}\n${terminal.errors().slice(-3000)}`);
  return output;
}

async function openMachines(t: TestContext): Promise<{ readonly terminals: Terminal[]; readonly directory: string }> {
  await ensureDist();
  const network = openNetwork('10.77.0');
  const directory = mkdtempSync(join(tmpdir(), 'mete-deploy-'));
  const terminals: Terminal[] = [];
  t.after(async () => {
    await Promise.all(terminals.map((terminal) => terminal.close()));
    network.close();
    rmSync(directory, { recursive: true, force: true });
  });
  for (let machine = 1; machine <= MACHINES; machine++) {
    terminals.push(await openTerminal(network.host(`machine-${machine}`), join(directory, String(machine))));
  }
  return { terminals, directory };
}

async function untilAgentJoins(terminal: Terminal, command: string, errors: () => string): Promise<void> {
  let seen = '';
  const hasJoined = async (): Promise<boolean> => {
    seen = (await terminal.run(command)).output;
    return /10\.77\.0\.2\b.*active/.test(seen);
  };
  await waitFor('the agent', hasJoined, () => [seen, errors()]);
}

test('[B95] etcd with TLS and users', { skip: NO_ETCD || NO_NETWORK }, async (t) => {
  const { terminals, directory } = await openMachines(t);
  const [first, second] = terminals as [Terminal, Terminal];
  await succeed(first, 'mete certs init && mete certs issue m1=10.77.0.1 m2=10.77.0.2 ops');
  cpSync(join(directory, '1/mete-certs'), join(directory, '2/mete-certs'), { recursive: true });
  for (const [i, terminal] of terminals.entries()) {
    await succeed(terminal, `${OWN_FILES}\ncp -r mete-certs/m${i + 1} /etc/mete`);
  }
  const program = join(directory, '1/bin/systemctl');
  writeFileSync(program, SYSTEMCTL);
  chmodSync(program, 0o755);
  await succeed(first, `set -e\n${START_ETCD}\nset +e`);
  const errors = (): string => terminals.map((terminal) => terminal.errors().slice(-3000)).join('\n');
  const place = '--work-dir /var/lib/mete';
  await succeed(first, `mete master --config /etc/mete/master.json --ip 10.77.0.1 --zk ${WRITER} ${place} &`);
  await succeed(second, `mete agent --config /etc/mete/agent.json --ip 10.77.0.2 --master ${READER} ${place} &`);
  const files = ['cert=ops/tls.crt', 'key=ops/tls.key', 'ca=ops/ca.crt'];
  const flags = files.map((file) => `--tls-${file.replace('=', '=mete-certs/')}`).join(' ');
  await untilAgentJoins(second, `mete agents --master ${READER} ${flags}`, errors);
  assert.match(await succeed(second, `mete registry show --zk ${WRITER} ${flags}`), /agents admitted +1$/m);
  const denied = await second.run(`mete registry show --zk ${READER} ${flags} 2>&1`);
  assert.match(denied.output, /^mete: .*permission denied.*check user and password in the URL/);
});
