/** Who may do what (docs/operate/teams.md), for each command, with the example's ACLs and a login other than root. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { findUser } from '../../src/containers/launch/users.js';
import type { JobView } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, type Running, type SpawnOptions, waitFor } from './ground.js';
import { type Person, SECURED_TEAMS } from './setups.js';

/** The owner of the work, a colleague, an outsider, and an operator. */
const COLUMNS: readonly Person[] = ['alice', 'carol', 'bob', 'ops'];

/** The owner has started the service `shop`, the array `rows`, the service `db` with a volume, and the command `build`. */
const ROWS = [
  { cells: 'yes yes no yes', commands: ['jobs', 'tasks', 'frameworks', 'history'] },
  { cells: 'yes yes no yes', commands: ['job shop', 'services shop', 'status shop.0', 'why shop', 'wait shop'] },
  { cells: 'yes yes no yes', commands: ['logs shop', 'files shop'] },
  { cells: 'yes yes no yes', commands: ['exec shop -- true', 'signal CONT shop', 'kill shop.0'] },
  { cells: 'yes yes no yes', commands: ['scale shop 2', 'restart shop'] },
  {
    cells: 'yes yes no yes',
    commands: ['apply --yes shop.json', 'rollback shop', 'rollback --take-over shop', 'stop shop'],
  },
  { cells: 'yes yes no yes', commands: ['hold rows', 'release rows', 'retry rows', 'requeue rows.0', 'stop rows.0'] },
  { cells: 'yes yes no yes', commands: ['delete --volumes db'] },
  { cells: 'yes yes no yes', commands: ['logs build', 'exec build -- true', 'kill build'] },
  {
    cells: 'yes yes no yes',
    commands: [
      'run --role ads --secret DB=ads/db -- true',
      'execute --role ads --command true',
      'slurm sbatch -A ads --hold --wrap true',
    ],
  },
  { cells: 'no no no yes', commands: ['run --role ads --user daemon -- true'] },
  { cells: 'yes yes no yes', commands: ['reserve add S0 ads disk:10', 'volume destroy S0 scratch'] },
  { cells: 'yes yes yes yes', commands: ['state', 'masters', 'agents', 'offers', 'roles', 'permissions'] },
  {
    cells: 'no no no yes',
    commands: [
      'permissions ops',
      'quota set ads --limit cpus:100',
      'weight set ads 2',
      'maintenance schedule S0 --start 24h',
      'agent deactivate S0',
    ],
  },
];

const TABLE = ROWS.flatMap(({ commands, cells }) => commands.map((command) => ({ command, cells: cells.split(' ') })));

/** These use no running cluster, or only test ones. */
const LOCAL = 'up start master context completion image certs registry bench demo load sim replay version help';

/** A list succeeds for all, and has this text only for those who may see the work. */
const LISTED: Record<string, string> = { jobs: 'shop', tasks: 'shop', history: 'shop', frameworks: 'ads' };

const DENIED = /FORBIDDEN|NOT_FOUND|no(t)? authorized/i;

const SMALL = { role: 'ads', resources: { cpus: 0.1, mem: 32 } };
const SERVICE = {
  ...SMALL,
  command: 'echo up; exec sleep 600',
  restart: 'always',
  ports: ['http'],
  shutdownDelay: '0s',
};

describe('the permissions of teams', { skip: SECURED_TEAMS.missing }, () => {
  let ground: Ground;
  let cluster: Cluster;
  let build: Running | undefined;
  let hasScratch = false;

  before(async () => {
    ground = await openGround();
    const secrets = join(ground.directory, 'secrets');
    mkdirSync(join(secrets, 'ads'), { recursive: true, mode: 0o700 });
    writeFileSync(join(secrets, 'ads', 'db'), 'of ads');
    writeFileSync(join(ground.directory, 'shop.json'), JSON.stringify({ ...SERVICE, name: 'shop', env: { V: '2' } }));

    cluster = await startCluster(ground, PORTABLE, {
      setup: SECURED_TEAMS,
      agents: 1,
      resources: 'cpus:8;mem:4096;disk:1000;ports:[31010-31029]',
      masterFlags: ['--work-dir', join(ground.directory, 'master')],
      agentFlags: ['--secret-dir', secrets],
    });
    for (const person of COLUMNS) chmodSync(cluster.site.filesOf(person)!.key, 0o644);
  });
  after(() => ground.close());

  function as(person: Person): SpawnOptions {
    const { uid, gid } = findUser('nobody');
    return {
      env: { ...cluster.site.as(person).env, METE_MASTER: cluster.master },
      through: ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups'],
    };
  }

  async function succeed(person: Person, command: string): Promise<string> {
    const { code, stdout, stderr } = await ground.run(command.split(' '), as(person));
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function post(path: string, body: object = {}): Promise<void> {
    const response = await cluster.request('alice', path, body);
    assert.ok(response.ok, await response.text());
  }

  async function jobWhen(name: string, holds: (job: JobView) => boolean): Promise<void> {
    const look = (): Promise<JobView> => cluster.ask<JobView>(`/jobs/${name}`);
    await waitFor(`job ${name}`, async () => holds(await look()), look);
  }

  async function deploy(name: string, fields: object = {}): Promise<void> {
    await post(`/jobs/${name}`, { ...SERVICE, count: 1, ...fields });
    await jobWhen(name, ({ state, healthy, running }) => state === 'RUNNING' && healthy === 1 && running === 1);
  }

  /** Index 0 runs, and index 1 has failed. */
  async function submitRows(): Promise<void> {
    if ((await cluster.request('alice', '/jobs/rows/stop', {})).ok) {
      await jobWhen('rows', ({ state }) => state === 'STOPPED');
      await post('/jobs/rows/delete');
    }
    await post('/jobs/rows', { ...SMALL, count: 2, command: '[ $METE_INDEX = 0 ] && exec sleep 600' });
    await jobWhen('rows', ({ running, failed }) => running === 1 && failed === 1);
  }

  async function startBuild(): Promise<void> {
    const started = ground.start(['run', '--name', 'build', '--', 'sh', '-c', SERVICE.command], as('alice'));
    await waitFor(
      'build',
      () => started.output.stdout !== '',
      () => started.output,
    );
    build = started;
  }

  /** The owner makes what the command needs. */
  async function prepare(command: string): Promise<void> {
    if (command.startsWith('rollback')) await deploy('shop', { env: { V: '1' } });
    if (command.includes('shop') || command in LISTED) await deploy('shop');
    if (command.includes('rows')) await submitRows();
    if (command.startsWith('release')) await post('/jobs/rows/hold');
    if (command.endsWith(' db')) await deploy('db', { volume: { path: 'data', size: '1MB' } });
    if (command.includes('build') && build === undefined) await startBuild();
    if (command.includes('scratch') && !hasScratch) await succeed('alice', 'volume create S0 ads scratch 5');
  }

  async function cellOf(person: Person, command: string): Promise<string> {
    await prepare(command);
    const { code, stdout, stderr } = await ground.run(command.split(' '), as(person));
    hasScratch = command.includes('scratch') && code !== 0;
    if (code !== 0) return DENIED.test(stderr) ? 'no' : stderr;

    if (command === 'kill build') {
      await build!.ended;
      build = undefined;
    }
    return stdout.includes(LISTED[command] ?? '') ? 'yes' : 'no';
  }

  test('the table has every command that uses a cluster', async () => {
    const help = await succeed('alice', '--help');
    const commands = help.slice(help.indexOf('All commands')).match(/(?<=^ {2})[a-z]+/gm)!;
    // closed/callers.test.ts has the rights to admit members, on a cluster with tokens.
    const ofMembers = ['invite', 'join', 'members', 'revoke', 'ui'];
    const known = [...LOCAL.split(' '), ...ofMembers, ...TABLE.map(({ command }) => command.split(' ')[0])];
    assert.deepEqual(
      commands.filter((name) => !known.includes(name)),
      [],
    );
  });

  test('all kinds of work of a login that agents do not permit run as the task user', async () => {
    for (const person of ['alice', 'ops'] as const) {
      for (const flags of ['', '--count 1 '])
        assert.match(await succeed(person, `run ${flags}-- id -u`), /^605\d\d\n$/);
    }
    await succeed('alice', 'run --count 1 pi --tasks 1 --points 1000');

    const number = await succeed('alice', 'slurm sbatch --parsable --hold --wrap true');
    assert.equal(await succeed('alice', 'slurm squeue --me -h -o %i'), number);
  });

  for (const { command, cells } of TABLE) {
    test(`mete ${command}`, async () => {
      const found = [];
      for (const person of COLUMNS) found.push(await cellOf(person, command));
      assert.deepEqual(found, cells);
    });
  }
});
