/**
 * Executes the commands of docs/operate/high-availability.md for ZooKeeper, on machines with the documented addresses,
 * and those of backup.md. Of Debian's service, only what starts the server is imitated.
 */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { waitFor } from '../e2e/ground.js';
import { blocksOf, sectionOf } from '../e2e/page.js';
import { NO_ZOOKEEPER } from '../platform/ha/zookeeper-servers.js';
import { type Network, NO_NETWORK, openNetwork } from './network.js';
import { openTerminal, type Terminal } from './terminal.js';

const PAGE = 'operate/high-availability.md';
const SUBNET = '10.77.0';
const SECTION = 'ZooKeeper instead of etcd';
/** Three masters, and an agent. */
const MACHINES = ['m1', 'm2', 'm3', 'a1'];

function linesOf(block: string | undefined): string[] {
  return (block ?? '').split('\n').filter((line) => line !== '');
}

/** A copy of /etc that the commands may change, and the directories that ZooKeeper's package makes. */
const OWN_FILES = `
mkdir /var/lib/etc /var/lib/work /var/lib/zookeeper
mount -t overlay -o lowerdir=/etc,upperdir=/var/lib/etc,workdir=/var/lib/work mete-etc /etc
mount -t tmpfs mete-log /var/log && mkdir /var/log/zookeeper
ln -s /etc/zookeeper/conf/myid /var/lib/zookeeper/myid
chown zookeeper /var/lib/zookeeper /var/log/zookeeper`;

/** As /etc/init.d/zookeeper of Debian's package starts the server, but with a small heap. */
const SERVICE = `#!/bin/sh
. /etc/zookeeper/conf/environment
setpriv --reuid zookeeper --regid zookeeper --clear-groups $JAVA -Xmx128m -cp $CLASSPATH $JAVA_OPTS \\
  -Dzookeeper.log.dir=$ZOO_LOG_DIR -Dzookeeper.root.logger=$ZOO_LOG4J_PROP $ZOOMAIN $ZOOCFG > /var/log/out 2>&1 &
`;

const AS_OPS = '--tls-ca mete-certs/ops/ca.crt --tls-cert mete-certs/ops/tls.crt --tls-key mete-certs/ops/tls.key';
const CURL = 'curl -s --cacert mete-certs/ops/ca.crt --cert mete-certs/ops/tls.crt --key mete-certs/ops/tls.key';

const [WRITER, READER] = [...sectionOf(PAGE, SECTION).matchAll(/`--(?:zk|master) (\w+:\/\/\S+)`/g)].map(
  ([, url]) => url,
);

const skip = NO_ZOOKEEPER === false ? NO_NETWORK : NO_ZOOKEEPER;

describe('docs/operate/high-availability.md', { skip }, () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-operations-'));
  const terminals: Terminal[] = [];
  let network: Network;

  const succeed = async (terminal: Terminal, command: string): Promise<string> => {
    const { code, output } = await terminal.run(command);
    assert.equal(code, 0, `${command}\n${output}\n${terminal.errors().slice(-2000)}`);
    return output;
  };

  before(async () => {
    await ensureDist();
    network = openNetwork(SUBNET);
    for (const [i, machine] of MACHINES.entries()) {
      const host = network.host(machine);
      assert.equal(host.address, `${SUBNET}.${i + 1}`);
      terminals.push(await openTerminal(host, join(directory, machine)));
    }
  });
  after(async () => {
    await Promise.all(terminals.map((terminal) => terminal.close()));
    network.close();
    rmSync(directory, { recursive: true, force: true });
  });

  test('[E1, B95] three masters with ZooKeeper and TLS: an agent joins, a job runs, standbys redirect', async () => {
    const [first, , , agent] = terminals as [Terminal, Terminal, Terminal, Terminal];
    await succeed(
      first,
      `mete certs init && mete certs issue --for master m1=${SUBNET}.1 m2=${SUBNET}.2 m3=${SUBNET}.3`,
    );
    await succeed(first, `mete certs issue a1=${SUBNET}.4 ops`);
    for (const [i, machine] of MACHINES.entries()) {
      if (i > 0) cpSync(join(directory, 'm1/mete-certs'), join(directory, machine, 'mete-certs'), { recursive: true });
      await succeed(terminals[i]!, `${OWN_FILES}\ncp -r mete-certs/${machine} /etc/mete`);
    }

    const [commands = ''] = blocksOf(PAGE, SECTION);
    for (const [i, terminal] of terminals.slice(0, 3).entries()) {
      writeFileSync(join(directory, MACHINES[i]!, 'bin/service'), SERVICE, { mode: 0o755 });
      await succeed(terminal, `(set -e\n${commands.replace('echo 1 ', `echo ${i + 1} `)})`);
      const flags = `--ip ${SUBNET}.${i + 1} --zk ${WRITER} --operators ops`;
      await succeed(terminal, `mete master --config /etc/mete/master.json ${flags} &`);
    }
    const flags = `--ip ${SUBNET}.4 --master ${READER} --work-dir /var/lib/mete`;
    await succeed(agent, `mete agent --config /etc/mete/agent.json ${flags} &`);

    let seen = '';
    const hasJoined = async (): Promise<boolean> => {
      seen = (await first.run(`mete agents --master ${READER} ${AS_OPS}`)).output;
      return /10\.77\.0\.4\b.*active/.test(seen);
    };
    await waitFor('the agent', hasJoined, () => [seen, ...terminals.map((terminal) => terminal.errors().slice(-2000))]);

    writeFileSync(join(directory, 'm1/book.txt'), 'to be or not to be\n');
    const words = await succeed(first, `mete run wordcount --input book.txt --master ${READER} ${AS_OPS}`);
    assert.match(words, /^be\t2\nto\t2\nnot\t1\nor\t1$/m);

    const statusesOf = async (curl: string): Promise<string> =>
      succeed(
        first,
        `for i in 1 2 3; do ${curl} -o /dev/null -w '%{http_code}\\n' https://${SUBNET}.$i:5050/state; done | sort`,
      );
    await waitFor('a leader and two standbys', async () => (await statusesOf(CURL)).trim() === '200\n307\n307');
    assert.doesNotMatch(await statusesOf('curl -sk'), /200/);

    const denied = await first.run(`mete registry show --zk ${READER} ${AS_OPS} 2>&1`);
    assert.match(denied.output, /^mete: .*ACL does not permit.*check user and password in the URL/);
  });

  test('[B17] the registry is shown, checked, saved and restored, with ZooKeeper and in a directory', async () => {
    const commands = linesOf(blocksOf('operate/backup.md', 'Commands')[0]);
    assert.deepEqual(
      commands.map((line) => line.split(/\s+/)[2]),
      ['show', 'check', 'backup', 'restore'],
    );
    const [somewhere, other] = terminals as [Terminal, Terminal];
    for (const line of commands) {
      assert.match(line, / --work-dir \/var\/lib\/mete\b/);
      await succeed(somewhere, line.replace('--work-dir /var/lib/mete', `--zk ${WRITER} ${AS_OPS}`));
    }
    // A standalone master has its registry in its directory; it is stopped before the last block.
    const flags = `--ip ${SUBNET}.2 --port 5060 --work-dir /var/lib/mete`;
    await succeed(other, `mete master ${flags} & until curl -sf ${SUBNET}.2:5060/state > state; do sleep 0.2; done`);
    const last = commands.pop()!;
    for (const line of commands) await succeed(other, line);
    await succeed(other, 'kill $!; wait $!');
    await succeed(other, last);
  });
});
