/** `mete registry`: show, check, backup, restore, and errors. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCli } from '../../../src/clients/cli/program.js';
import { backupOf, writeBackup } from '../../../src/clients/cli/registry/backup.js';
import { defaultWorkDir } from '../../../src/daemon/work-dir.js';
import { startMaintenance, setSchedule } from '../../../src/protocol/messages/maintenance.js';
import { REGISTRY_FORM } from '../../../src/protocol/stored/registry-form.js';
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import { lmdbPlaces, openLmdbBackend } from '../../../src/platform/storage/lmdb-backend.js';
import { NO_ZOOKEEPER, startZooKeeper } from '../../platform/ha/zookeeper-servers.js';
import { admit, registrarOn } from '../../platform/storage/conformance.js';
import { meteIn } from './run-mete.js';

interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

async function mete(...args: string[]): Promise<Ran> {
  const out: string[] = [];
  const err: string[] = [];
  const code = await runCli(args, {
    out: (line) => void out.push(line),
    err: (line) => void err.push(line),
    write: () => undefined,
    writeErr: () => undefined,
    terminal: { isTerminal: false, columns: 80 },
    environment: {},
    self: { execPath: process.execPath, args: [] },
    bench: () => Promise.resolve(0),
  });
  return { code, out: out.join('\n'), err: err.join('\n') };
}

async function inDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-registry-cli-'));
  try {
    await body(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function fill(workDir: string, ...names: string[]): Promise<void> {
  const { registrar } = await registrarOn(await openLmdbBackend(lmdbPlaces(workDir)));
  for (const name of names) assert.equal(await admit(registrar, name), true);
  const deactivate = { type: 'DEACTIVATE_AGENT', agentId: names[0] as AgentId } as const;
  await new Promise((resolve) => registrar.store([deactivate], resolve));
  await registrar.close();
}

/** The part of `show --json` that a restore preserves. */
async function contents(...where: string[]): Promise<{ agents: unknown[]; draining?: unknown[] }> {
  const { code, out, err } = await mete('registry', 'show', '--json', ...where);
  assert.equal(code, 0, err);
  return (JSON.parse(out) as { registry: { agents: unknown[] } }).registry;
}

test('[B17] shows, checks, backs up and restores a registry, also after corruption', async () => {
  await inDirectory(async (directory) => {
    const one = join(directory, 'one');
    const two = join(directory, 'two');
    const file = join(directory, 'backup.json');
    await fill(one, 'S0', 'S1', 'S2');
    assert.match((await mete('registry', 'show', '--work-dir', one)).out, /agents admitted +3\n/);
    assert.match((await mete('registry', 'check', '--work-dir', one)).out, /is valid: version 5, 3 agents/);
    const checked = JSON.parse((await mete('registry', 'check', '--json', '--work-dir', one)).out) as object;
    const place = join(one, 'registry');
    assert.deepEqual({ ...checked, bytes: 0 }, { place, ok: true, version: 5, agents: 3, bytes: 0 });

    assert.equal((await mete('registry', 'backup', file, '--work-dir', one)).code, 0);
    const again = await mete('registry', 'backup', file, '--work-dir', one);
    assert.match(again.err, /ALREADY_EXISTS.*backup\.json.*--force/);
    assert.equal((await mete('registry', 'backup', file, '--force', '--work-dir', one)).code, 0);

    assert.match((await mete('registry', 'restore', file, '--work-dir', two)).out, /version 1, 3 agents/);
    assert.deepEqual(await contents('--work-dir', two), await contents('--work-dir', one));
    assert.match((await mete('registry', 'restore', file, '--work-dir', two)).err, /a registry exists; add --force/);

    truncateSync(join(one, 'registry', 'data.mdb'), 10_000);
    const broken = await mete('registry', 'check', '--work-dir', one);
    assert.notEqual(broken.code, 0);
    assert.match(broken.err, /REGISTRY_CORRUPT.*data\.mdb.*truncated/);
    const unforced = await mete('registry', 'restore', file, '--work-dir', one);
    assert.match(unforced.err, /a corrupt registry exists.*truncated.*add --force/);
    assert.match(
      (await mete('registry', 'restore', file, '--force', '--work-dir', one)).out,
      /moved the corrupt registry to .*discarded/,
    );
    assert.deepEqual(await contents('--work-dir', one), await contents('--work-dir', two));
    assert.ok(readdirSync(one).some((name) => name.startsWith('registry.discarded-')));

    // A master uses the restored registry.
    const { registrar } = await registrarOn(await openLmdbBackend(lmdbPlaces(one)));
    assert.deepEqual([...registrar.registry.agents.keys()], ['S0', 'S1', 'S2']);
    assert.ok(registrar.registry.deactivated.has('S0' as AgentId));
    assert.equal(await admit(registrar, 'S3'), true);
    assert.equal((await contents('--work-dir', one)).agents.length, 4, 'a master at work is not disturbed');
    const locked = await mete('registry', 'restore', file, '--force', '--work-dir', one);
    assert.match(locked.err, /REGISTRY_IN_USE/);
    await registrar.close();
  });
});

test('a restore repeats no drain and no maintenance, which would kill newer tasks', async () => {
  await inDirectory(async (directory) => {
    const file = join(directory, 'backup.json');
    const { registrar } = await registrarOn(await openLmdbBackend(lmdbPlaces(directory)));
    await admit(registrar, 'S0');
    const drain = { type: 'DRAIN_AGENT', agentId: 'S0' as AgentId, config: {} } as const;
    await new Promise((resolve) => registrar.store([drain], resolve));
    await registrar.close();

    const { registry } = registrar;
    const machineIds = [{ hostname: 'node7' }];
    setSchedule(registry.maintenance, { windows: [{ machineIds, unavailability: { startMs: 1 } }] });
    startMaintenance(registry.maintenance, machineIds);
    writeBackup(file, backupOf(registry, null, 1));

    const { err } = await mete('registry', 'restore', file, '--force', '--work-dir', directory);
    assert.match(err, /agent S0 has a drain in the backup.*machine node7 is down in the backup/s);
    assert.match(err, /there is no history in .*history: jobs that were held/);
    const withHistory = ['--force', '--work-dir', directory, '--history-dir', directory];
    assert.doesNotMatch((await mete('registry', 'restore', file, ...withHistory)).err, /history/);

    const { registrar: restored } = await registrarOn(await openLmdbBackend(lmdbPlaces(directory)));
    assert.deepEqual([restored.registry.draining.size, [...restored.registry.deactivated]], [0, ['S0']]);
    assert.equal([...restored.registry.maintenance.machines.values()][0]!.mode, 'DRAINING');
    await restored.close();
  });
});

test('a restore gives no job number out again', async () => {
  await inDirectory(async (directory) => {
    const file = join(directory, 'backup.json');
    const { registrar } = await registrarOn(await openLmdbBackend(lmdbPlaces(directory)));
    await registrar.close();

    for (const lastNumber of [10, 4]) {
      registrar.registry.jobs.lastNumber = lastNumber;
      writeBackup(file, backupOf(registrar.registry, null, 1));
      await mete('registry', 'restore', file, '--force', '--work-dir', directory);
    }

    const { registrar: restored } = await registrarOn(await openLmdbBackend(lmdbPlaces(directory)));
    await restored.close();
    assert.equal(restored.registry.jobs.lastNumber, 10);
  });
});

test('rejects invalid backups and missing registries with a hint', async () => {
  await inDirectory(async (directory) => {
    const file = join(directory, 'file');
    const restore = async (text: string): Promise<string> => {
      writeFileSync(file, text);
      return (await mete('registry', 'restore', file, '--work-dir', directory)).err;
    };
    assert.match(await restore('{'), /INVALID_SNAPSHOT.*not a JSON object/);
    assert.match(await restore('{}'), /INVALID_SNAPSHOT.*not a registry backup/);
    assert.match(
      await restore(`{"mete":"registry","form":${REGISTRY_FORM + 1}}`),
      /REGISTRY_TOO_NEW.*format version \d+/,
    );
    const nameless = JSON.stringify({ mete: 'registry', form: 1, registry: { agents: [{}] } });
    assert.match(await restore(nameless), /INVALID_SNAPSHOT.*hostname/);
    const absent = await mete('registry', 'restore', join(directory, 'absent'), '--work-dir', directory);
    assert.match(absent.err, /NOT_FOUND/);
    assert.match((await mete('registry', 'show', '--work-dir', directory)).err, /NOT_FOUND.*no registry found/);
    assert.equal(readFileSync(file, 'utf8').length > 0, true);
    assert.deepEqual(readdirSync(directory), ['file'], 'nothing was made by looking');
  });
});

const ON_ZOOKEEPER = { skip: NO_ZOOKEEPER, timeout: 60_000 };

test('moves a registry from a work directory to ZooKeeper', ON_ZOOKEEPER, async () => {
  const servers = await startZooKeeper(1);
  try {
    await inDirectory(async (directory) => {
      const file = join(directory, 'backup.json');
      const zk = ['--zk', servers.url('/mete')];
      await fill(directory, 'S0', 'S1');
      assert.equal((await mete('registry', 'backup', file, '--work-dir', directory)).code, 0);
      assert.match((await mete('registry', 'show', ...zk)).err, /NOT_FOUND/);
      const restored = await mete('registry', 'restore', file, ...zk);
      assert.match(restored.out, /version 1, 2 agents/, restored.err);
      assert.deepEqual(await contents(...zk), await contents('--work-dir', directory));
      assert.match((await mete('registry', 'restore', file, '--force', ...zk)).out, /version 2, 2 agents/);
      assert.match((await mete('registry', 'check', ...zk)).out, /is valid/);
    });
  } finally {
    await servers.close();
  }
});

test('an ambiguous location names the flags', async () => {
  const both = await mete('registry', 'show', '--work-dir', 'x', '--zk', 'file:///x');
  assert.match(both.err, /--work-dir "x": --zk is set, too/);
});

test('[B17] --config finds the registry by the settings of a master', () =>
  inDirectory(async (directory) => {
    const config = join(directory, 'master.json');
    await fill(join(directory, 'work'), 'S0', 'S1');

    writeFileSync(config, JSON.stringify({ work_dir: join(directory, 'work') }));
    assert.equal((await contents('--config', config)).agents.length, 2);
  }));

test('without a location, the registry is that of a master with default settings', () =>
  inDirectory(async (directory) => {
    const environment = { XDG_STATE_HOME: directory };
    await fill(defaultWorkDir('master', 5050, environment), 'S0');
    assert.match((await meteIn({ environment }, 'registry', 'show', '--json')).out, /S0/);
  }));
