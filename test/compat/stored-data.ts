/**
 * Stored data of a version of mete: registry, agent's work directory, journal, backup, allocator snapshot, load
 * results, jobs (stored-jobs.ts), and the state reported by its master. `store` creates the data like a user would; `open` reads it with
 * this version.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { meteIn } from '../clients/cli/run-mete.js';
import { endOf, type Ground, PROGRAM, type Running, waitFor } from '../e2e/ground.js';
import { addressOf } from '../e2e/masters.js';
import { assertContains, assertJobsOpen, storeJobs } from './stored-jobs.js';

const SNAPSHOT_SCRIPT = fileURLToPath(new URL('allocator-snapshot.mjs', import.meta.url));
const COMMON = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'warn'];
const RESOURCES = 'cpus:8;mem:4096;disk:10000;ports:[31000-32000]';
const ANSWERS = { weights: '/weights', quota: '/quota', maintenance: '/maintenance/schedule', agents: '/slaves' };

interface AgentAnswer {
  readonly id: string;
  readonly active: boolean;
  readonly attributes: unknown;
  readonly resources: unknown;
  readonly reserved_resources_full: Readonly<Record<string, readonly object[]>>;
}

interface Backup {
  readonly registry: unknown;
}

async function ask(address: string, path: string): Promise<unknown> {
  return (await fetch(`http://${address}${path}`)).json();
}

async function change(address: string, method: string, path: string, body: unknown): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(`http://${address}${path}`, { method, headers, body: JSON.stringify(body) });
  assert.ok(answer.ok, `${path}: ${answer.status} ${await answer.text()}`);
}

/** Starts a master and an agent with the data in a folder. */
class StoredCluster {
  private constructor(
    private readonly ground: Ground,
    readonly address: string,
    private readonly processes: readonly Running[],
  ) {}

  static async start(ground: Ground, program: string, folder: string, more: string[] = []): Promise<StoredCluster> {
    const masterFlags = ['--work-dir', join(folder, 'master'), '--engine', 'typescript', ...more];
    const master = ground.start(['master', ...COMMON, ...masterFlags], { program });
    const address = await addressOf(master);
    const places = ['--work-dir', join(folder, 'agent'), '--runtime-dir', join(ground.directory, 'runtime')];
    const offered = ['--resources', RESOURCES, '--attributes', 'rack:r1;zone:b', '--hostname', 'stored.example'];
    const agent = ground.start(['agent', ...COMMON, '--master', address, ...places, ...offered], { program });
    const look = async (): Promise<boolean> => (await agentOf(address))?.active === true;
    await waitFor('the agent to be active', look, () => [master.output, agent.output]);
    return new StoredCluster(ground, address, [agent, master]);
  }

  /** Stops the daemons, and then kills the tasks as a restart of the machine would. */
  async stop(): Promise<void> {
    for (const running of this.processes) {
      running.child.kill('SIGTERM');
      await endOf(running, 'a process');
    }
    const isGone = (): boolean => {
      const left = this.ground.processes();
      // A process may have exited since it was listed, which `kill` only reports.
      if (left.length > 0) spawnSync('kill', ['-KILL', ...left.map(({ pid }) => String(pid))]);
      return left.length === 0;
    };
    await waitFor('the tasks to end', isGone);
  }
}

async function agentOf(address: string): Promise<AgentAnswer | undefined> {
  return ((await ask(address, ANSWERS.agents)) as { readonly slaves: readonly AgentAnswer[] }).slaves[0];
}

async function configure(address: string): Promise<void> {
  const agentId = { value: (await agentOf(address))!.id };
  const reservations = [{ type: 'DYNAMIC', role: 'ads', principal: 'op' }];
  const disk = (value: number) => ({ name: 'disk', type: 'SCALAR', scalar: { value }, reservations });
  const persistence = { id: 'db-1', principal: 'op' };
  const volume = { ...disk(256), disk: { persistence, volume: { mode: 'RW', container_path: 'data' } } };
  const limits = { cpus: { value: 4 }, mem: { value: 2048 } };
  const quota = { role: 'ads', guarantees: { cpus: { value: 1 } }, limits };
  const unavailability = { start: { nanoseconds: 1_893_456_000_000_000_000 }, duration: { nanoseconds: 3.6e12 } };
  const windows = [{ machine_ids: [{ hostname: 'later.example', ip: '10.1.2.3' }], unavailability }];
  await change(address, 'PUT', '/weights', [
    { role: 'ads', weight: 2.5 },
    { role: 'eng/web', weight: 3 },
  ]);
  const calls = [
    { type: 'UPDATE_QUOTA', update_quota: { quota_configs: [quota] } },
    { type: 'RESERVE_RESOURCES', reserve_resources: { agent_id: agentId, resources: [disk(512)] } },
    { type: 'CREATE_VOLUMES', create_volumes: { agent_id: agentId, volumes: [volume] } },
  ];
  for (const call of calls) await change(address, 'POST', '/api/v1', call);
  await change(address, 'POST', '/maintenance/schedule', { windows });
}

/** Creates all stored data of a program in a folder. */
export async function store(ground: Ground, program: string, folder: string): Promise<void> {
  const mete = (...args: string[]): Promise<string> => ground.succeed(args, { program });
  const cluster = await StoredCluster.start(ground, program, folder, ['--journal', join(folder, 'journal')]);
  await configure(cluster.address);
  await mete('execute', '--master', cluster.address, '--name', 'kept', '--command', 'echo hello');
  await mete('run', 'pi', '--master', cluster.address, '--tasks', '4', '--points', '10000');
  await storeJobs(ground, program, cluster.address, folder);
  for (const [name, path] of Object.entries(ANSWERS)) {
    writeFileSync(join(folder, `${name}.json`), JSON.stringify(await ask(cluster.address, path)));
  }
  await cluster.stop();
  await mete('registry', 'backup', '--work-dir', join(folder, 'master'), join(folder, 'backup.json'));
  const load = ['--agents', '5', '--rate', '20', '--duration', '3secs', '--warm-up', '1secs', '--engine', 'typescript'];
  await mete('load', ...load, '--json', join(folder, 'load.json'));
  await snapshot(ground, program, folder, 'make');
}

async function snapshot(ground: Ground, program: string, folder: string, action: string): Promise<void> {
  const library = join(dirname(program), '..', 'index.js');
  await ground.succeed([library, join(folder, 'allocator.json'), action], { program: SNAPSHOT_SCRIPT });
}

/** The parts of an agent's state that must not change. */
function lasting({ id, attributes, resources, reserved_resources_full: reserved }: AgentAnswer): unknown {
  const reservations = Object.values(reserved)
    .flat()
    .map((resource) => JSON.stringify(resource));
  return { id, attributes, resources, reservations: reservations.sort() };
}

/** Reads the data in a folder with master, agent and commands of this version; the state must be unchanged. */
export async function open(ground: Ground, folder: string): Promise<void> {
  const mete = async (...args: string[]): Promise<void> => {
    const { code, screen } = await meteIn({ program: PROGRAM, environment: { METE_ENGINE: 'auto' } }, ...args);
    assert.equal(code, 0, screen);
  };
  const stored = (name: string): unknown => JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8'));
  const assertWhole = async (data: string): Promise<void> => {
    await mete('registry', 'check', '--work-dir', join(data, 'master'));
    const cluster = await StoredCluster.start(ground, PROGRAM, data);
    for (const name of ['weights', 'quota', 'maintenance'] as const) {
      assert.deepEqual(await ask(cluster.address, ANSWERS[name]), stored(name), name);
    }
    const [before] = (stored('agents') as { readonly slaves: readonly AgentAnswer[] }).slaves;
    assert.deepEqual(lasting((await agentOf(cluster.address))!), lasting(before!));
    await assertJobsOpen(cluster.address, data);
    await cluster.stop();
  };

  const restored = `${folder}-restored`;
  cpSync(folder, restored, { recursive: true });
  await assertWhole(folder);

  // The master has lost its registry, and has only the backup, the file store and the history.
  const workDir = ['--work-dir', join(restored, 'master')];
  for (const name of ['registry', 'registry.mark'])
    rmSync(join(restored, 'master', name), { recursive: true, force: true });
  await mete('registry', 'restore', ...workDir, join(folder, 'backup.json'));
  await mete('registry', 'backup', ...workDir, join(folder, 'again.json'));
  assertContains((stored('again') as Backup).registry, (stored('backup') as Backup).registry, 'backup');
  await assertWhole(restored);

  await mete('replay', join(folder, 'journal'));
  await mete('load', 'compare', join(folder, 'load.json'), join(folder, 'load.json'));
  await snapshot(ground, PROGRAM, folder, 'check');
}
