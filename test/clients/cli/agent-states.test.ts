/** Every command about an agent in every state of it, and a conflict, with real masters and agents. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync, mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { startAgent, startMaster } from '../../../src/index.js';
import { waitFor } from '../../wait.js';
import { meteIn } from './run-mete.js';

/** An agent that is away at the start is soon unreachable, and then old enough to be pruned. */
const IMPATIENT = { agentReregisterTimeout: '1s', registryMaxAgentAge: '1ms', registryGcInterval: '20ms' };

/** The agent `node1` has the volume `orders`. */
async function openCluster(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'mete-states-'));
  const opened: { close(): Promise<void> }[] = [];
  const workDir = join(directory, 'master');
  let master = await startMaster({ port: 0, workDir });
  t.after(async () => {
    for (const part of [...opened, master]) await part.close();
    rmSync(directory, { recursive: true });
  });

  const run = (command: string) => meteIn({ columns: 200 }, ...command.split(' '), '--master', master.address);
  const listed = (pattern: RegExp) => waitFor(String(pattern), async () => pattern.test((await run('agents')).out));

  async function expect(command: string, pattern: RegExp, status = 0): Promise<void> {
    const { code, screen } = await run(command);
    assert.match(screen, pattern, `${command}: ${screen}`);
    assert.equal(code, status, `${command}: ${screen}`);
  }

  async function boot(hostname: string, options = {}) {
    const own = { hostname, workDir: join(directory, hostname), runtimeDir: join(directory, 'run') };
    opened.push(await startAgent({ master: master.address, resources: 'cpus:1;mem:64;disk:100', ...own, ...options }));
    return opened.at(-1)!;
  }

  async function failOver(options = {}): Promise<void> {
    await master.close();
    master = await startMaster({ port: 0, workDir, ...options });
  }

  const agent = await boot('node1');
  await listed(/active/);
  await expect('reserve add node1 db disk:20', /reserved/);
  await expect('volume create node1 db orders 10MB', /orders/);
  return { directory, agent, run, listed, expect, boot, failOver };
}

const STATES = [
  { name: 'connected', shown: 'active', failovers: [] },
  { name: 'disconnected', shown: 'disconnected', failovers: [] },
  { name: 'awaited', shown: 'awaited', failovers: [{}] },
  { name: 'unreachable', shown: 'unreachable', failovers: [IMPATIENT] },
  { name: 'unreachable since a former leader', shown: 'unreachable', failovers: [IMPATIENT, IMPATIENT] },
];

const COMMANDS: [string, RegExp][] = [
  ['status node1', /Volumes.*orders \(10 MB, role db\)/],
  ['volume show node1', /node1\s+db\s+orders\s+10/],
  ['tasks --agent node1', /ID/],
  ['agent deactivate node1', /^deactivated agent \S+ \(node1/],
  ['agents', /node1.*deactivated/],
  ['agent reactivate S0', /^reactivated/],
  ['agent drain node1', /^draining agent/],
  ['agents', /node1.*drain/],
  ['agent undrain node1', /^reactivated/],
  ['maintenance schedule node1 --start 2h --duration 1h', /^scheduled/],
  ['maintenance cancel S0', /node1/],
  ['agent drain node1 --mark-gone --dry-run', /gives up the volumes.*\n {2}orders/],
  ['agent mark-gone node1', /gives up the volumes.*\n {2}orders.*\nmarked agent/],
];

for (const { name, shown, failovers } of STATES) {
  test(`every command works for an agent that is ${name}`, async (t) => {
    const { agent, listed, expect, failOver } = await openCluster(t);
    const row = new RegExp(`node1:\\d+\\s+${shown}`);
    if (name !== 'connected') await agent.close();
    for (const options of failovers) {
      await failOver(options);
      await listed(row);
    }
    await listed(row);

    if (failovers.length > 0) await expect('volume destroy node1 orders', new RegExp(`it is ${shown}`), 75);
    await expect('agent resolve node1 --keep node1', /no other machine claims it/, 64);
    for (const [command, pattern] of COMMANDS) await expect(command, pattern);
  });
}

test('scripts keep the state of an agent, and find the detail of a terminal in the last column', async (t) => {
  const { run, expect, boot, agent, failOver } = await openCluster(t);
  const states = async (): Promise<string> => {
    const rows = (await run('agents --output tsv')).out.trim().split('\n').slice(1);
    return rows
      .map((row) => row.split('\t'))
      .map((cells) => `${cells[2]}/${cells[8]}`)
      .sort()
      .join('; ');
  };
  const shown = (wanted: string) => waitFor(wanted, async () => (await states()) === wanted);

  const other = await boot('node2');
  await shown('active/active; active/active');
  await expect('agent drain node2', /drained/);
  await agent.close();
  await shown('inactive/disconnected; inactive/drained');
  await expect('agent drain node1 --no-wait', /draining/);
  await shown('inactive/disconnected, draining; inactive/drained');

  await other.close();
  await shown('inactive/disconnected, drained; inactive/disconnected, draining');
  await failOver();
  await shown('awaited/awaited, drained; awaited/awaited, draining');
});

test('an agent can be marked gone twice', async (t) => {
  const { expect } = await openCluster(t);
  await expect('agent mark-gone S0', /marked agent/);
  await expect('agent mark-gone S0', /gone already/);
});

test('an agent with a volume has its id again after maintenance', async (t) => {
  const { listed, expect, boot, agent } = await openCluster(t);
  await expect('maintenance schedule node1 --start 1h', /scheduled/);
  await expect('maintenance start node1', /node1/);
  await listed(/S0\s+node1:\d+\s+unreachable/);
  await agent.close();

  await expect('maintenance stop node1', /node1/);
  await boot('node1');
  await listed(/S0\s+node1:\d+\s+active/);
  await expect('volume show S0', /orders/);
});

test('a copied work directory waits for an operator, the original gets its id back, and both keep their data', async (t) => {
  const { directory, listed, expect, boot, agent } = await openCluster(t);
  const volumeOn = (host: string): string => join(directory, host, 'volumes/roles/db/orders');
  await waitFor('the volume on the agent', async () =>
    (await (await fetch(`${agent.url}/state`)).text()).includes('orders'),
  );
  await agent.close();
  mkdirSync(volumeOn('node1'), { recursive: true });
  writeFileSync(join(volumeOn('node1'), 'rows'), 'paid');
  cpSync(join(directory, 'node1'), join(directory, 'clone'), { recursive: true });

  await boot('clone', { reconfigurationPolicy: 'any' });
  await listed(/conflict/);
  await expect('agent resolve S0 --keep clone', /belongs to clone/);
  await listed(/S0\s+clone:\d+\s+active/);
  await boot('node1');
  await listed(/conflict/);
  await expect('agents', /node1 .* another copy.*\n.*mete agent resolve/);
  await expect('agent resolve S0 --keep 127.0.0.1', /exactly one of/, 64);

  await expect('agent resolve S0 --keep node1', /belongs to node1/);
  await listed(/S0\s+node1:\d+\s+active/);
  await listed(/S1\s+clone:\d+\s+active/);
  await expect('volume show', /^.*\n.*S0\s+node1.*orders.*\n$/);
  for (const host of ['node1', 'clone']) assert.equal(readFileSync(join(volumeOn(host), 'rows'), 'utf8'), 'paid');
});
