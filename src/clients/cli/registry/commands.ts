/**
 * `mete registry show|check|backup|restore`: work on a registry without a master, in a work directory or on election
 * servers. Reads do not disturb a running master. A restore locks the directory; on election servers it makes the
 * current leader exit, because its next write fails with a version conflict.
 */
import { counted } from '../../../base/counted.js';
import { type EnsembleUrl, printEnsembleUrl } from '../../../base/ensemble-url.js';
import { renameSync } from 'node:fs';
import type { Command } from 'commander';
import { errorMessage, invalid, MeteError } from '../../../base/errors.js';
import { hostPort } from '../../../base/host-port.js';
import { orElse } from '../../../base/or-else.js';
import type { RegistryBackend, RegistryImage } from '../../../base/registry-backend.js';
import { withTimeout } from '../../../base/wait.js';
import { ENSEMBLE } from '../../../daemon/settings/cluster-types.js';
import { type Config, loadConfig } from '../../../daemon/settings/config.js';
import { historyDirOf, MASTER_SETTINGS } from '../../../daemon/settings/master-settings.js';
import { TLS_SETTINGS, tlsOfClient } from '../../../daemon/settings/tls-settings.js';
import { defaultWorkDir } from '../../../daemon/work-dir.js';
import { openRegistryAt } from '../../../platform/ha/open-registry.js';
import { readIfPresent } from '../../../platform/system/files.js';
import { authorityPath, storeAuthority } from '../../../platform/tls/authority.js';
import { readRegistry, RegistryForm, type StoredRegistry } from '../../../protocol/stored/registry-form.js';
import { lmdbPlaces, openLmdbBackend, readLmdbRegistry } from '../../../platform/storage/lmdb-backend.js';
import { printRoundBytes } from '../../../base/size.js';
import type { Registry } from '../../../protocol/stored/registry.js';
import { lostHistoryWarning } from './lost-history.js';
import { markBackup } from './mark-backup.js';
import { referencesOf } from '../../../jobs/shell/store/references.js';
import type { ObjectBackend } from '../../../platform/storage/objects/object-backend.js';
import { defaultStoreIn, openObjects } from '../../../platform/storage/objects/open-objects.js';
import { backupOf, dropEvictions, readBackup, refuseExisting, writeBackup } from './backup.js';
import { jobChanges, jobsIn } from './restored-jobs.js';
import { requireIntact, storeOfBackup, visitFiles } from './stored-files.js';
import { type ShowFlags, withTlsFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { withOutput } from '../output-format.js';
import { formatTable, printTable, type TerminalSize } from '../table.js';

interface Flags extends Pick<ShowFlags, 'json' | 'tlsCa' | 'tlsCert' | 'tlsKey' | 'tlsVerify'> {
  readonly config?: string;
  readonly workDir?: string;
  readonly zk?: string;
  readonly store?: string;
  readonly historyDir?: string;
  readonly force?: boolean;
}

const TIMEOUT_MS = 10_000;

const STORE_FLAG = [
  '--store <path|s3://…>',
  'file store of the masters ($METE_STORE; default: in --work-dir)',
] as const;

/** The storage of a registry. */
interface RegistryLocation {
  readonly name: string;
  /** Absent on election servers. */
  readonly workDir?: string;
  /** The file store, unless `--store` names one. */
  readonly defaultStore?: string;
  /** Reads it without a lock. */
  read(): Promise<RegistryImage | null>;
  /** Opens it for writing, with a lock. */
  open(): Promise<RegistryBackend>;
  /** Moves a corrupt registry aside; returns its new location. */
  discard(): Promise<string>;
  /** Limits the time of an operation of a backend. */
  inTime<T>(backend: RegistryBackend, work: Promise<T>): Promise<T>;
}

function locationOf(flags: Flags, environment: CommandContext['environment']): RegistryLocation {
  if (flags.config !== undefined) return configuredLocation(flags, environment);

  const { workDir, zk, tlsCa, tlsCert, tlsKey, tlsVerify } = flags;
  const directory = workDir ?? (zk === undefined ? environment['METE_WORK_DIR'] : undefined);
  const servers = zk ?? (workDir === undefined ? environment['METE_ZK'] : undefined);
  if (servers === undefined) return directoryLocation(directory ?? usualWorkDir(environment));
  if (directory === undefined) {
    const files = loadConfig(TLS_SETTINGS, { tlsCa, tlsCert, tlsKey, tlsVerify }, environment, undefined);
    return electionLocation(ENSEMBLE.read(servers, '--zk'), files, environment);
  }

  const hint = 'set one of --config FILE, --work-dir DIRECTORY and --zk URL';
  throw invalid('--work-dir', directory, '--zk is set, too', hint);
}

/** The directory of a master on this machine that has no settings. */
function usualWorkDir(environment: CommandContext['environment']): string {
  return defaultWorkDir('master', MASTER_SETTINGS.port.default, environment);
}

/** Where a master with the settings of `--config` and the other flags has its registry. */
function configuredLocation(flags: Flags, environment: CommandContext['environment']): RegistryLocation {
  const master = loadConfig(MASTER_SETTINGS, { ...flags }, environment, flags.config);
  const { zk, workDir, store } = master;
  const stored = store === undefined ? {} : { defaultStore: store };

  if (zk !== undefined) return { ...electionLocation(zk, master, environment), ...stored };
  return { ...directoryLocation(workDir ?? defaultWorkDir('master', master.port, environment)), ...stored };
}

function directoryLocation(workDir: string): RegistryLocation {
  const places = lmdbPlaces(workDir);
  return {
    name: places.directory,
    workDir,
    defaultStore: defaultStoreIn(workDir),
    read: () => Promise.resolve().then(() => readLmdbRegistry(places)),
    open: () => openLmdbBackend({ ...places, startsAnew: true }),
    async discard() {
      // The lock ensures that no master uses it.
      const aside = `${places.directory}.discarded-${Date.now()}`;
      const backend = await openLmdbBackend(places);
      renameSync(places.directory, aside);
      await backend.close();
      return aside;
    },
    inTime: (_backend, work) => work,
  };
}

function electionLocation(
  url: EnsembleUrl,
  files: Config<typeof TLS_SETTINGS>,
  environment: CommandContext['environment'],
): RegistryLocation {
  const tls = tlsOfClient(files, environment, () => undefined);
  const open = () => openRegistryAt({ url, timeoutMs: TIMEOUT_MS, log: () => undefined, tls });
  const inTime = <T>(backend: RegistryBackend, work: Promise<T>) =>
    withTimeout(2 * TIMEOUT_MS, work, () => {
      const { reason = 'no response', hint = 'check that the servers are running' } = backend.retryError?.() ?? {};
      return new MeteError('UNREACHABLE', { field: '--zk', value: printEnsembleUrl(url), reason, hint });
    });
  const during = async <T>(work: (backend: Awaited<ReturnType<typeof open>>) => Promise<T>): Promise<T> => {
    const backend = await open();
    try {
      return await inTime(backend, work(backend));
    } finally {
      backend.close().catch(() => undefined);
    }
  };
  return {
    name: printEnsembleUrl(url),
    read: () => during((backend) => backend.load()),
    open,
    discard: () => during((backend) => backend.erase().then(() => 'nowhere')),
    inTime,
  };
}

function storeLocationOf(flags: Flags, environment: CommandContext['environment']): string | undefined {
  return (flags.store ?? environment['METE_STORE']) || locationOf(flags, environment).defaultStore;
}

/** The file store that belongs to the registry. Throws MeteError INVALID_ARGUMENT. */
function storeOf(flags: Flags, environment: CommandContext['environment']): Promise<ObjectBackend> {
  const location = storeLocationOf(flags, environment);
  if (location !== undefined) return openObjects(location, environment);
  throw invalid('--store', location, 'it is missing, and jobs have files in a store', 'give --store of the masters');
}

interface Found extends StoredRegistry {
  readonly version: number;
}

/** Reads the registry. Throws MeteError, with NOT_FOUND if there is none. */
async function find(location: RegistryLocation): Promise<Found> {
  const image = await location.read();
  if (image !== null) return { ...readRegistry(image.entries, location.name), version: image.version };
  const reason = 'no registry found';
  const hint = 'give the settings of a master with --config, or check --work-dir or --zk';
  throw new MeteError('NOT_FOUND', { field: 'registry', value: location.name, reason, hint });
}

function summary({ registry, leader, form, version }: Found, terminal: TerminalSize): string {
  const { agents, unreachable, gone, deactivated, draining, weights, quotas, maintenance } = registry;
  const rows: (readonly [string, string | number])[] = [
    ['version', version],
    ['bytes', form.bytes],
    ['last leader', leader === null ? '-' : `${leader.id} at ${hostPort(leader.hostname ?? '?', leader.port)}`],
    ['agents admitted', agents.size],
    ['agents unreachable', unreachable.size],
    ['agents gone', gone.size],
    ['agents deactivated', deactivated.size],
    ['agents draining', draining.size],
    ['weights', [...weights].map(([role, weight]) => `${role}=${weight}`).join(', ')],
    ['quotas', [...quotas.keys()].join(', ')],
    ['roles with past use', registry.roleUsages?.roles.length ?? 0],
    ['machines in maintenance', maintenance.machines.size],
    ['minimum capabilities', [...registry.minimumCapabilities].join(', ')],
  ];
  const texts = rows.map(([name, value]) => [name, String(value)]);
  return terminal.isTsv === true
    ? printTable(['FIELD', 'VALUE'], texts, terminal)
    : formatTable(['registry', ''], texts);
}

async function show(flags: Flags, { out, environment, terminal }: CommandContext): Promise<void> {
  const found = await find(locationOf(flags, environment));
  const { registry, leader, version } = found;
  out(flags.json === true ? JSON.stringify(backupOf(registry, leader, version), null, 2) : summary(found, terminal));
}

async function check(flags: Flags, { out, environment }: CommandContext): Promise<void> {
  const location = locationOf(flags, environment);
  const { registry, form, version } = await find(location);
  const references = referencesOf(registry.jobs);
  if (references.length > 0) {
    const store = await storeOf(flags, environment);
    requireIntact(await visitFiles(references, store), store);
  }

  const sizes = { version, agents: registry.agents.size, bytes: form.bytes };
  if (flags.json === true) out(JSON.stringify({ place: location.name, ok: true, ...sizes }));
  else out(`${location.name} is valid: version ${version}, ${counted(sizes.agents, 'agent')}, ${sizes.bytes} bytes`);
}

async function backup(file: string, flags: Flags, { out, err, environment }: CommandContext): Promise<void> {
  const location = locationOf(flags, environment);
  const { registry, leader, version } = await find(location);
  if (flags.force !== true) refuseExisting(file);

  // The files come first, so that a backup file never lacks them.
  const references = referencesOf(registry.jobs);
  const store = references.length === 0 ? null : await storeOf(flags, environment);
  const copied = store && (await visitFiles(references, store, await openObjects(storeOfBackup(file), environment)));

  const authority = location.workDir === undefined ? null : readIfPresent(authorityPath(location.workDir));
  writeBackup(file, { ...backupOf(registry, leader, version), authority: authority ?? undefined });
  out(`${file}: version ${version}, ${counted(registry.agents.size, 'agent')}`);
  if (store !== null && copied !== null) {
    out(`${storeOfBackup(file)}: ${printRoundBytes(copied.bytes)} of files`);
    requireIntact(copied, store);
  }

  if (storeLocationOf(flags, environment) === undefined) return;
  try {
    await markBackup(store ?? (await storeOf(flags, environment)), Date.now());
  } catch (error) {
    err(`mete: warning: the backup is complete, but the masters' metrics will not show it: ${errorMessage(error)}`);
  }
}

function historyOf(
  flags: Flags,
  { workDir }: RegistryLocation,
  environment: CommandContext['environment'],
): string | undefined {
  if (flags.config !== undefined) {
    const master = loadConfig(MASTER_SETTINGS, { ...flags }, environment, flags.config);
    return historyDirOf({ ...master, workDir: master.workDir ?? workDir });
  }

  const { historyDir = environment['METE_HISTORY_DIR'] } = flags;
  return historyDirOf({ history: true, workDir: workDir ?? environment['METE_WORK_DIR'], historyDir });
}

/** A backup must readmit nobody who was removed since, and reopen no token that was used since. */
function keepRemovals(restored: Registry, image: RegistryImage | null, place: string): void {
  if (restored.admission !== null) restored.admission = { ...restored.admission, invitations: [] };
  const replaced = image && orElse(() => readRegistry(image.entries, place).registry, null);
  for (const id of replaced?.revoked ?? []) restored.revoked.add(id);
  for (const member of replaced?.members.values() ?? []) restored.members.set(member.name, member);
}

async function restore(file: string, flags: Flags, { out, err, environment }: CommandContext): Promise<void> {
  const { registry, authority } = readBackup(file);
  const location = locationOf(flags, environment);
  const references = referencesOf(registry.jobs);
  const store = references.length === 0 ? null : await storeOf(flags, environment);
  const before = await registryExists(location, flags.force === true, out);

  // The files come first, so that no master finds a job without them.
  const saved = await openObjects(storeOfBackup(file), environment);
  const copied = store && (await visitFiles(references, saved, store));

  for (const warning of dropEvictions(registry)) err(`mete: warning: ${warning}`);

  const lostHistory = lostHistoryWarning(historyOf(flags, location, environment));
  if (lostHistory !== null) err(`mete: warning: ${lostHistory}`);

  const backend = await location.open();
  try {
    const image = before ? await location.inTime(backend, backend.load()) : null;
    if (authority !== undefined && location.workDir !== undefined) storeAuthority(location.workDir, authority);
    keepRemovals(registry, image, location.name);
    const replaced = image === null ? null : jobsIn(image);
    const changes = image === null ? [] : jobChanges(replaced, registry.jobs.jobs);
    // The history and the users' tools still know the numbers of the lost jobs.
    registry.jobs.lastNumber = Math.max(registry.jobs.lastNumber, replaced?.lastNumber ?? 0);
    registry.jobs.restore = { atMs: Date.now() };
    const form = new RegistryForm(registry);
    const writes = form.writesOfAll();
    const kept = new Set(writes.map(([key]) => key));
    const removed = (image?.entries ?? []).flatMap(([key]) => (kept.has(key) ? [] : [[key, null] as const]));
    const version = await location.inTime(backend, backend.commit(image?.version ?? 0, [...removed, ...writes]));
    await backend.close();
    out(`${location.name}: version ${version}, ${counted(registry.agents.size, 'agent')}`);
    for (const line of changes) out(line);
  } catch (error) {
    // Closing may hang after a timeout, so do not wait for it.
    backend.close().catch(() => undefined);
    throw error;
  }

  if (copied !== null) requireIntact(copied, saved);
}

/** Whether a readable registry exists. With `force` a corrupt one is moved aside. */
async function registryExists(
  location: RegistryLocation,
  force: boolean,
  out: (line: string) => void,
): Promise<boolean> {
  let reason: string;
  try {
    if ((await location.read()) === null) return false;
    if (force) return true;
    reason = 'a registry exists';
  } catch (error) {
    if (!(error instanceof MeteError) || error.code !== 'REGISTRY_CORRUPT') throw error;
    if (force) {
      out(`moved the corrupt registry to ${await location.discard()}`);
      return false;
    }
    reason = `a corrupt registry exists (${error.reason})`;
  }
  const hint = 'add --force to replace it';
  throw new MeteError('ALREADY_EXISTS', { field: 'registry', value: location.name, reason, hint });
}

export function addRegistryCommands(program: Command, context: CommandContext): void {
  const registry = program.command('registry').description('show, check, back up or restore a registry');
  const command = (usage: string, description: string): Command => {
    const placed = registry
      .command(usage)
      .description(description)
      .option('--config <path>', 'settings of a master, in place of --work-dir, --zk, --store and --tls-…')
      .option('--work-dir <path>', 'work directory of the master ($METE_WORK_DIR; default: that of mete master)')
      .option('--zk <zk://…|etcd://…|file://path>', 'ZooKeeper or etcd servers of the masters ($METE_ZK)');
    return withTlsFlags(placed);
  };
  withOutput(command('show', 'show a summary of the registry'), context, 'print the whole registry as JSON').action(
    (flags: Flags) => show(flags, context),
  );
  command('check', 'verify that the registry and the files of its jobs are not corrupted')
    .option(...STORE_FLAG)
    .option('--json', 'print the result as JSON')
    .action((flags: Flags) => check(flags, context));
  command('backup <file>', 'write the registry to FILE, and files of jobs to FILE.store; the master may be running')
    .option(...STORE_FLAG)
    .option('--force', 'overwrite an existing file')
    .action((file: string, flags: Flags) => backup(file, flags, context));
  command('restore <file>', 'restore the registry and the files of its jobs from a backup')
    .option(...STORE_FLAG)
    .option('--history-dir <path>', 'history of the masters, to warn if it is lost (default: in --work-dir)')
    .option('--force', 'replace an existing registry')
    .action((file: string, flags: Flags) => restore(file, flags, context));
}
