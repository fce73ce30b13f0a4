/**
 * Executes the commands of docs/operate/high-availability.md on three machines with the documented addresses:
 * ZooKeeper, masters, agents, a job, and the registry.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { waitFor } from '../e2e/ground.js';
import { blocksOf } from '../e2e/page.js';
import { NO_ZOOKEEPER } from '../platform/ha/zookeeper-servers.js';
import { type Network, NO_NETWORK, openNetwork } from './network.js';
import { openTerminal, type Terminal } from './terminal.js';

const PAGE = 'operate/high-availability.md';
const SUBNET = '10.77.0';
const MACHINES = [1, 2, 3];

function linesOf(block: string | undefined): string[] {
  return (block ?? '').split('\n').filter((line) => line !== '');
}

/** The zoo.cfg of Debian's package, to which the page adds lines. */
const ZOO_CFG = 'tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/var/lib/zookeeper\nclientPort=2181\n';
const JARS = '/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar';
const ZOOKEEPER = `java -Xmx128m -cp ${JARS} -Dzookeeper.admin.enableServer=false \\
  org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg > zookeeper.log 2>&1 &`;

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
    for (const machine of MACHINES) {
      const host = network.host(`machine-${machine}`);
      assert.equal(host.address, `${SUBNET}.${machine}`);
      terminals.push(await openTerminal(host, join(directory, String(machine))));
    }
  });
  after(async () => {
    await Promise.all(terminals.map((terminal) => terminal.close()));
    network.close();
    rmSync(directory, { recursive: true, force: true });
  });

  test('[E1] three masters with ZooKeeper, step by step: agents join, a job runs, others redirect', async () => {
    const [ensemble = '', services = '', anywhere = ''] = blocksOf(PAGE, 'High availability with ZooKeeper');
    for (const [i, terminal] of terminals.entries()) {
      writeFileSync(join(directory, String(i + 1), 'zoo.cfg'), ZOO_CFG + ensemble);
      await succeed(terminal, `mkdir /var/lib/zookeeper; echo ${i + 1} > /var/lib/zookeeper/myid`);
      await succeed(terminal, ZOOKEEPER);
    }
    for (const [i, terminal] of terminals.entries()) {
      const own = services.replaceAll(`--ip ${SUBNET}.1`, `--ip ${SUBNET}.${i + 1}`);
      assert.equal(linesOf(own).filter((line) => line.includes(`--ip ${SUBNET}.${i + 1} `)).length, 2, own);
      await succeed(terminal, own);
    }
    const [setting = '', agents = '', job = '', redirect = '', metric = '', ...more] = linesOf(anywhere);
    assert.deepEqual(more, []);
    const [somewhere] = terminals as [Terminal];
    await succeed(somewhere, setting);
    let seen = '';
    const haveJoined = async (): Promise<boolean> => {
      seen = (await somewhere.run(agents)).output;
      return MACHINES.every((machine) => seen.includes(`${SUBNET}.${machine}`));
    };
    await waitFor('three agents', haveJoined, () => [seen, somewhere.errors().slice(-2000)]);
    writeFileSync(join(directory, '1', 'book.txt'), 'to be or not to be\n');
    assert.match(await succeed(somewhere, job), /^be\t2\nto\t2\nnot\t1\nor\t1$/m);
    assert.match(await succeed(somewhere, redirect), /^HTTP\/1\.1 (200|307) /);
    assert.match(await succeed(somewhere, metric), /^"master\/elected":[01]$/m);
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
      await succeed(somewhere, line.replace('--work-dir /var/lib/mete', '--zk $ZK'));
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
