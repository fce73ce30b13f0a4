/**
 * Executes the commands of docs/operate/high-availability.md for election servers with TLS, on
 * machines with the documented addresses. Of Debian's services, only what starts the server is imitated.
 */
import assert from 'node:assert/strict';
import { chmodSync, cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { waitFor } from '../e2e/ground.js';
import { blocksOf, sectionOf } from '../e2e/page.js';
import { NO_ETCD } from '../platform/ha/etcd-server.js';
import { NO_ZOOKEEPER } from '../platform/ha/zookeeper-servers.js';
import { NO_NETWORK, openNetwork } from './network.js';
import { openTerminal, type Terminal } from './terminal.js';

const PAGE = 'operate/high-availability.md';
const MACHINES = 2;

/** A copy of /etc that the commands may change, and the directories that the packages of the servers make. */
const OWN_FILES = `
mkdir /var/lib/etc /var/lib/work /var/lib/etcd /var/lib/zookeeper
mount -t overlay -o lowerdir=/etc,upperdir=/var/lib/etc,workdir=/var/lib/work mete-etc /etc
mount -t tmpfs mete-log /var/log && mkdir /var/log/zookeeper
chown etcd /var/lib/etcd; chown zookeeper /var/lib/zookeeper /var/log/zookeeper`;

/** As the unit of Debian's package starts the server, with the variables of /etc/default/etcd. */
const SYSTEMCTL = `#!/bin/sh
set -a
. /etc/default/etcd
ETCD_NAME=machine ETCD_DATA_DIR=/var/lib/etcd/default
setpriv --reuid etcd --regid etcd --clear-groups etcd > /var/log/etcd.log 2>&1 &
until grep -q 'serving client requests' /var/log/etcd.log; do sleep 0.1; done
`;

/** As /etc/init.d/zookeeper of Debian's package starts the server. */
const SERVICE = `#!/bin/sh
. /etc/zookeeper/conf/environment
setpriv --reuid zookeeper --regid zookeeper --clear-groups $JAVA -cp $CLASSPATH $JAVA_OPTS \\
  -Dzookeeper.log.dir=$ZOO_LOG_DIR -Dzookeeper.root.logger=$ZOO_LOG4J_PROP $ZOOMAIN $ZOOCFG > /var/log/out 2>&1 &
`;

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

/** Runs the commands of a section, then a master, an agent and a command with the URLs that follow them. */
async function electWith(t: TestContext, heading: string, service: string, script: string): Promise<void> {
  const { terminals, directory } = await openMachines(t);
  const [first, second] = terminals as [Terminal, Terminal];
  await succeed(first, 'mete certs init && mete certs issue m1=10.77.0.1 m2=10.77.0.2 ops');
  cpSync(join(directory, '1/mete-certs'), join(directory, '2/mete-certs'), { recursive: true });
  for (const [i, terminal] of terminals.entries()) {
    await succeed(terminal, `${OWN_FILES}\ncp -r mete-certs/m${i + 1} /etc/mete`);
  }
  const program = join(directory, '1/bin', service);
  writeFileSync(program, script);
  chmodSync(program, 0o755);
  for (const block of blocksOf(PAGE, heading)) await succeed(first, `set -e\n${block}set +e`);
  const urls = sectionOf(PAGE, heading).matchAll(/`--(?:zk|master) (\w+:\/\/\S+)`/g);
  const [writer = '', reader = ''] = [...urls].map(([, url]) => url!);
  const errors = (): string => terminals.map((terminal) => terminal.errors().slice(-3000)).join('\n');
  const place = '--work-dir /var/lib/mete';
  await succeed(first, `mete master --config /etc/mete/master.json --ip 10.77.0.1 --zk ${writer} ${place} &`);
  await succeed(second, `mete agent --config /etc/mete/agent.json --ip 10.77.0.2 --master ${reader} ${place} &`);
  const files = ['cert=ops/tls.crt', 'key=ops/tls.key', 'ca=ops/ca.crt'];
  const flags = files.map((file) => `--tls-${file.replace('=', '=mete-certs/')}`).join(' ');
  await untilAgentJoins(second, `mete agents --master ${reader} ${flags}`, errors);
  assert.match(await succeed(second, `mete registry show --zk ${writer} ${flags}`), /agents admitted +1$/m);
  const denied = await second.run(`mete registry show --zk ${reader} ${flags} 2>&1`);
  assert.match(denied.output, /^mete: .*(permission denied|ACL does not permit).*check user and password in the URL/);
}

test('[B95] etcd with TLS and users, as in the documentation', { skip: NO_ETCD || NO_NETWORK }, (t) =>
  electWith(t, 'etcd', 'systemctl', SYSTEMCTL),
);

test('[B95] ZooKeeper with TLS, as in the documentation', { skip: NO_ZOOKEEPER || NO_NETWORK }, (t) =>
  electWith(t, 'ZooKeeper', 'service', SERVICE),
);
