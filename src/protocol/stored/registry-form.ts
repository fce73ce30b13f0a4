/**
 * The storage format of the registry: small entries by key, each a JSON text in UTF-8 with the fields in schema order,
 * so equal contents have equal bytes. Each agent has one entry; a change of an agent writes its entry and the head,
 * however many agents there are.
 *
 *     head             format version, number and digest of the other entries, capabilities that a master needs
 *     leader           MasterInfo of the master that wrote last
 *     cluster          the id of the cluster
 *     agent/ID         an agent: admitted, unreachable or gone, deactivated, draining
 *     member/NAME      a person, program or machine that has joined with a token
 *     weights, quotas, maintenance, usages, revocations, admission, promises
 *     job/NAME         a job
 *     instances/NAME/N the latest runs of some instances of a job
 *     versions/NAME/N  a former version of a job
 *     shared/ID        an environment or a script of jobs and versions (shared-parts.ts)
 *     late-agents      deleted jobs and awaited agents (late-agents.ts)
 *     job-frameworks   the frameworks that run the jobs
 *     job-numbers      the highest number that a job has had
 *     leadership/ID    the last launch of a leadership
 *     job-restore      when a backup was last restored
 *
 * Everything is validated when read: the digest or the schema detects an entry that is missing, corrupted, unknown or
 * from another write. A later format is rejected. An earlier one is migrated when it is read (migrations/), and the
 * next write stores the result.
 */
import type { RegistryEntry, RegistryWrite } from '../../base/registry-backend.js';
import type { MasterInfo } from '../messages/framework.js';
import type { JobSpec } from '../messages/job.js';
import { setSchedule, startMaintenance } from '../messages/maintenance.js';
import type { AgentId } from '../schema/schema.js';
import { PROTOCOL_VERSION } from '../versions.js';
import { migrateJobs } from './migrations/jobs.js';
import { migrateEntries } from './migrations/registry.js';
import { type Digest, digestOf, minus, plus, printDigest } from './registry-digest.js';
import { bad, decodeEntry, encodeEntry, type EntryOf, type Kind, parseEntry } from './registry-entries.js';
import { emptyRegistry, type Registry, type RegistryOperation } from './registry.js';
import {
  addStoredJob,
  allJobKeys,
  isJobKey,
  jobKindOf,
  jobNameIn,
  type JobKind,
  type JobRegistry,
  jobValueAt,
  keysOfJobOperation,
  LATE_AGENTS,
} from './jobs.js';
import { createJoiner, SHARED, SharedParts } from './shared-parts.js';

/** The format version that is written. */
export const REGISTRY_FORM = PROTOCOL_VERSION;

const AGENT = 'agent/';
const MEMBER = 'member/';

/** The stored registry and the master that wrote it. */
export interface StoredRegistry {
  readonly registry: Registry;
  readonly leader: MasterInfo | null;
  readonly form: RegistryForm;
}

interface NotedEntry {
  readonly digest: Digest;
  /** Of key and value. */
  readonly bytes: number;
  /** Whose budget it counts towards; null if it is not of a job. */
  readonly principal: string | null;
}

/** Tracks the stored entries, and computes the writes after operations have changed the registry. */
export class RegistryForm {
  private readonly entries = new Map<string, NotedEntry>();
  private readonly orders = new Map<AgentId, number>();
  private sum: Digest = [0, 0];
  private nextOrder = 1;
  private leader: MasterInfo | null = null;
  private storedBytes = 0;
  /** The stored keys of each job, by its name. */
  private readonly jobKeys = new Map<string, Set<string>>();
  private readonly principalBytes = new Map<string, number>();
  readonly shared = new SharedParts((principal, bytes) => this.charge(principal, bytes));
  /** Keys whose stored values a migration has outdated. */
  readonly migrated = new Set<string>();

  constructor(private readonly registry: Registry) {}

  /** Size of all keys and values, except the head. */
  get bytes(): number {
    return this.storedBytes;
  }

  /** Size of the entries of a principal's jobs; '' stands for jobs without one. */
  bytesOf(principal: string): number {
    return this.principalBytes.get(principal) ?? 0;
  }

  private charge(principal: string, bytes: number): void {
    this.principalBytes.set(principal, this.bytesOf(principal) + bytes);
  }

  private principalAt(key: string): string {
    return this.registry.jobs.jobs.get(jobNameIn(key))?.job.principal ?? '';
  }

  /** Records a stored entry. For that of a job, the registry must have the job. */
  note(key: string, value: Uint8Array | null): void {
    const before = this.entries.get(key);
    if (before !== undefined) this.count(before, -1);

    const name = isJobKey(key) ? jobNameIn(key) : '';
    if (name !== '' && (before === undefined) !== (value === null)) this.noteJobKey(name, key, value !== null);
    if (value === null) {
      this.entries.delete(key);
      return;
    }

    const principal = name === '' ? null : this.principalAt(key);
    const entry = { digest: digestOf(key, value), bytes: key.length + value.length, principal };
    this.entries.set(key, entry);
    this.count(entry, 1);
  }

  private count({ digest, bytes, principal }: NotedEntry, sign: 1 | -1): void {
    this.sum = sign === 1 ? plus(this.sum, digest) : minus(this.sum, digest);
    this.storedBytes += sign * bytes;
    if (principal !== null) this.charge(principal, sign * bytes);
  }

  private noteJobKey(name: string, key: string, isStored: boolean): void {
    const keys = this.jobKeys.get(name) ?? new Set<string>();
    if (isStored) keys.add(key);
    else keys.delete(key);

    if (keys.size === 0) this.jobKeys.delete(name);
    else this.jobKeys.set(name, keys);
  }

  noteOrder(id: AgentId, order: number): void {
    this.orders.set(id, order);
    this.nextOrder = Math.max(this.nextOrder, order + 1);
  }

  /** Computes the head from the other entries. */
  head(): EntryOf<'head'> {
    const needed = [...this.registry.minimumCapabilities].sort();
    return {
      form: REGISTRY_FORM,
      entries: this.entries.size,
      digest: printDigest(this.sum),
      ...(needed.length === 0 ? {} : { minimumCapabilities: needed }),
    };
  }

  /** The writes of a new leader; they make later writes of the previous one fail. */
  writesOfLeader(leader: MasterInfo): RegistryWrite[] {
    this.leader = leader;
    return this.writesOfKeys(['leader']);
  }

  /** The writes after these operations have changed the registry. */
  writesOf(operations: readonly RegistryOperation[]): RegistryWrite[] {
    const keys = new Set<string>();
    for (const operation of operations) {
      const moved = movedAgent(operation);
      if (moved !== undefined) this.orders.set(moved, this.nextOrder++);
      for (const key of keysOf(operation, (name) => this.jobKeys.get(name) ?? [])) keys.add(key);
    }
    return this.writesOfKeys(keys);
  }

  /** The writes for an empty storage. */
  writesOfAll(): RegistryWrite[] {
    const { agents, unreachable, gone, deactivated } = this.registry;
    const ids = new Set([...agents.keys(), ...unreachable.keys(), ...gone.keys(), ...deactivated]);
    const ofAgents = [...ids].map((id) => AGENT + id);
    const ofJobs = allJobKeys(this.registry.jobs);
    const others = [
      'cluster',
      'weights',
      'quotas',
      'maintenance',
      'usages',
      'revocations',
      'admission',
      'promises',
      LATE_AGENTS,
    ];
    const ofMembers = [...this.registry.members.keys()].map((name) => MEMBER + name);
    return this.writesOfKeys([...ofAgents, ...ofMembers, ...others, ...ofJobs]);
  }

  private writesOfKeys(keys: Iterable<string>): RegistryWrite[] {
    const writes: RegistryWrite[] = [];
    for (const key of [...this.migrated, ...keys]) {
      const value = this.valueAt(key);
      if (value === null && !this.entries.has(key)) continue;
      this.note(key, value);
      writes.push([key, value]);
    }
    for (const key of this.shared.changed) {
      const value = this.shared.valueAt(key);
      // The value of a shared entry never changes.
      if (this.entries.has(key) === (value !== null)) continue;
      this.note(key, value);
      writes.push([key, value]);
    }
    this.migrated.clear();
    this.shared.changed.clear();
    writes.push(['head', encodeEntry('head', this.head())]);
    return writes;
  }

  private valueAt(key: string): Uint8Array | null {
    if (key.startsWith(AGENT)) return this.agentAt(key.slice(AGENT.length) as AgentId);
    const { registry } = this;
    if (isJobKey(key)) return this.jobEntryAt(key);
    if (key.startsWith(MEMBER)) return encodeEntry('member', registry.members.get(key.slice(MEMBER.length)));
    switch (key) {
      case 'admission':
        return registry.admission === null ? null : encodeEntry('admission', registry.admission);
      case 'leader':
        return this.leader === null ? null : encodeEntry('leader', this.leader);
      case 'cluster':
        return registry.clusterId === null ? null : encodeEntry('cluster', { id: registry.clusterId });
      case 'weights':
        return this.unlessEmpty(
          'weights',
          [...registry.weights].map(([role, weight]) => ({ role, weight })),
        );
      case 'quotas':
        return this.unlessEmpty('quotas', [...registry.quotas.values()]);
      case 'revocations':
        return registry.revoked.size === 0 ? null : encodeEntry('revocations', { ids: [...registry.revoked] });
      case 'promises':
        return registry.promises.length === 0 ? null : encodeEntry('promises', registry.promises);
      case LATE_AGENTS:
        return registry.jobs.lateAgents === undefined ? null : encodeEntry('lateAgents', registry.jobs.lateAgents);
      case 'usages':
        return registry.roleUsages === null ? null : encodeEntry('usages', registry.roleUsages);
      case 'maintenance': {
        const { schedule, machines } = registry.maintenance;
        if (schedule.windows === undefined) return null;
        const downMachines = [...machines.values()].filter(({ mode }) => mode === 'DOWN').map(({ id }) => id);
        return encodeEntry('maintenance', { schedule, downMachines });
      }
      default:
        return null; // a migration has removed the key
    }
  }

  private jobEntryAt(key: string): Uint8Array | null {
    const found = jobValueAt(this.registry.jobs, key);
    if (found === null) {
      this.shared.refer(key, '');
      return null;
    }
    if (found.kind !== 'job' && found.kind !== 'version') return encodeEntry(found.kind, found.value);

    const parts = this.shared.split(found.value.spec);
    this.shared.refer(key, this.principalAt(key), parts.shared);
    return encodeEntry(found.kind, parts.shared === undefined ? found.value : { ...found.value, ...parts });
  }

  private agentAt(id: AgentId): Uint8Array | null {
    const { agents, principals, unreachable, unreachableInfos, gone, deactivated, draining } = this.registry;
    const known = {
      info: agents.get(id),
      principal: principals.get(id),
      unreachableTimeMs: unreachable.get(id),
      unreachableInfo: unreachableInfos.get(id),
      goneTimeMs: gone.get(id),
      deactivated: deactivated.has(id) ? true : undefined,
      draining: draining.get(id),
      identity: this.registry.identities.get(id),
    };
    if (Object.values(known).every((value) => value === undefined)) {
      this.orders.delete(id);
      return null;
    }
    let order = this.orders.get(id);
    if (order === undefined) this.orders.set(id, (order = this.nextOrder++));
    return encodeEntry('agent', { order, ...known });
  }

  private unlessEmpty(kind: Kind, items: readonly unknown[]): Uint8Array | null {
    return items.length === 0 ? null : encodeEntry(kind, items);
  }
}

/** The agent that an operation moves to the end of a list. */
function movedAgent(operation: RegistryOperation): AgentId | undefined {
  switch (operation.type) {
    case 'ADMIT_AGENT':
    case 'MARK_AGENT_REACHABLE':
      return operation.agentInfo.id;
    case 'MARK_AGENT_UNREACHABLE':
    case 'MARK_AGENT_GONE':
      return operation.agentId;
    default:
      return undefined;
  }
}

/** The keys that an operation can change. */
function keysOf(operation: RegistryOperation, keysOfJob: (name: string) => Iterable<string>): string[] {
  switch (operation.type) {
    case 'SET_CLUSTER_ID':
      return ['cluster'];
    case 'UPDATE_WEIGHTS':
      return ['weights'];
    case 'SET_MEMBER':
      return [MEMBER + operation.member.name];
    case 'SET_ADMISSION':
      return ['admission'];
    case 'REVOKE_CERTIFICATES':
      return ['revocations'];
    case 'UPDATE_QUOTA':
      return ['quotas'];
    case 'UPDATE_PROMISES':
      return ['promises'];
    case 'UPDATE_ROLE_USAGES':
      return ['usages'];
    case 'UPDATE_MAINTENANCE_SCHEDULE':
    case 'START_MAINTENANCE':
    case 'STOP_MAINTENANCE':
      return ['maintenance'];
    case 'PRUNE_AGENTS':
      return [...operation.unreachable, ...operation.gone].map((id) => AGENT + id);
    case 'ADMIT_AGENT':
    case 'UPDATE_AGENT':
    case 'MARK_AGENT_REACHABLE':
      return operation.agentInfo.id === undefined ? [] : [AGENT + operation.agentInfo.id];
    case 'SET_JOB':
    case 'REMOVE_JOB':
    case 'SET_INSTANCES':
    case 'SET_VERSIONS':
    case 'SET_JOB_FRAMEWORK':
    case 'SET_JOB_RESTORE':
    case 'SET_UNREPORTED_AGENTS':
    case 'SET_LEADERSHIP':
    case 'ADD_DELETED_JOBS':
    case 'USE_JOB_NUMBERS':
      return keysOfJobOperation(operation, keysOfJob);
    default:
      return [AGENT + operation.agentId];
  }
}

/** Reads the registry from its entries. Throws MeteError with `location`: REGISTRY_CORRUPT, REGISTRY_TOO_NEW. */
export function readRegistry(entries: readonly RegistryEntry[], location: string): StoredRegistry {
  const stored = new Map(entries);
  const isEarlier = formOf(stored, location) < REGISTRY_FORM;
  const current = isEarlier ? migrateEntries(stored, location) : stored;
  const head = decodeEntry('head', 'head', current.get('head')!, location);

  const registry = emptyRegistry();
  const form = new RegistryForm(registry);
  for (const name of head.minimumCapabilities ?? []) registry.minimumCapabilities.add(name);
  const agents: [AgentId, EntryOf<'agent'>][] = [];
  let leader: MasterInfo | null = null;
  readJobs(registry.jobs, form, [...current], location);
  for (const [key, value] of current) {
    if (key === 'head' || isJobKey(key) || key.startsWith(SHARED)) continue;

    if (key.startsWith(AGENT))
      agents.push([key.slice(AGENT.length) as AgentId, decodeEntry('agent', key, value, location)]);
    else if (key === 'leader') leader = decodeEntry('leader', key, value, location);
    else readOther(registry, key, value, location);
  }
  agents.sort(([, a], [, b]) => a.order - b.order);
  for (const [id, entry] of agents) enterAgent(registry, form, id, entry, location);

  for (const [key, value] of stored) if (key !== 'head') form.note(key, value);
  const found = form.head();
  if (found.entries !== head.entries || found.digest !== head.digest) {
    const value = `${found.entries} entries, digest ${found.digest}`;
    throw bad('REGISTRY_CORRUPT', location, value, `its head records ${head.entries} entries, digest ${head.digest}`);
  }

  if (isEarlier) {
    const keys = [...stored.keys(), ...current.keys()];
    const converted = keys.filter((key) => key !== 'head' && stored.get(key) !== current.get(key));
    const completed = migrateJobs(registry).flatMap((operation) => keysOfJobOperation(operation, () => []));
    for (const key of [...converted, ...completed]) form.migrated.add(key);
  }
  return { registry, leader, form };
}

interface Sharing {
  readonly spec: JobSpec;
  readonly shared?: string[];
}

/** Reads the shared entries. Returns a function that completes a job or version with them. */
function readShared({ shared }: RegistryForm, entries: readonly RegistryEntry[], location: string) {
  const parts = new Map<string, EntryOf<'shared'>>();
  for (const [key, value] of entries) {
    if (!key.startsWith(SHARED)) continue;
    parts.set(key.slice(SHARED.length), decodeEntry('shared', key, value, location));
    shared.note(key.slice(SHARED.length), value);
  }
  const join = createJoiner((id) => {
    const part = parts.get(id);
    if (part === undefined) throw bad('REGISTRY_CORRUPT', location, SHARED + id, 'an entry of a job is missing');
    return part;
  });

  return <T extends Sharing>(key: string, principal: string | undefined, stored: T): T => {
    const { shared: ids, ...rest } = stored;
    if (ids === undefined) return stored;
    const spec = join(stored.spec, ids);
    shared.refer(key, principal ?? '', ids);
    return { ...rest, spec } as T;
  };
}

/** Reads the jobs, oldest first, and then their instances. */
function readJobs(
  registry: JobRegistry,
  form: RegistryForm,
  entries: readonly RegistryEntry[],
  location: string,
): void {
  const keyed = (kind: JobKind): readonly RegistryEntry[] =>
    entries.filter(([key]) => isJobKey(key) && jobKindOf(key) === kind);
  const complete = readShared(form, entries, location);
  const jobs = keyed('job').map(([key, value]) => {
    const job = decodeEntry('job', key, value, location);
    return complete(key, job.principal, job);
  });
  for (const job of jobs.sort((a, b) => a.createdMs - b.createdMs)) addStoredJob(registry, { job, instances: [] });
  for (const [key, value] of keyed('instances')) {
    const name = jobNameIn(key);
    const entry = registry.jobs.get(name);
    if (entry === undefined) throw bad('REGISTRY_CORRUPT', location, name, 'an instance belongs to no job');
    for (const one of decodeEntry('instances', key, value, location)) entry.instances.set(one.index, one);
  }
  for (const [key, value] of keyed('version')) {
    const entry = registry.jobs.get(jobNameIn(key));
    if (entry === undefined) throw bad('REGISTRY_CORRUPT', location, key, 'a version belongs to no job');
    const version = complete(key, entry.job.principal, decodeEntry('version', key, value, location));
    entry.versions.set(version.revision, version);
  }
  for (const [key, value] of keyed('jobNumbers')) {
    registry.lastNumber = decodeEntry('jobNumbers', key, value, location).last;
  }
  for (const [key, value] of keyed('jobLeadership')) {
    const { id, lastLaunch } = decodeEntry('jobLeadership', key, value, location);
    registry.leaderships.set(id, lastLaunch);
  }
  for (const [key, value] of keyed('jobRestore')) registry.restore = decodeEntry('jobRestore', key, value, location);
  for (const [key, value] of keyed('jobFrameworks')) {
    for (const { principal = '', frameworkId } of decodeEntry('jobFrameworks', key, value, location)) {
      registry.frameworks.set(principal, frameworkId);
    }
  }
}

/** The format version in the head. Throws for a later one. */
function formOf(entries: ReadonlyMap<string, Uint8Array>, location: string): number {
  const value = entries.get('head');
  if (value === undefined) throw bad('REGISTRY_CORRUPT', location, null, 'its head is missing');

  const form = Number((parseEntry('head', value, location) as { readonly form?: unknown } | null)?.form);
  if (Number.isSafeInteger(form) && form > REGISTRY_FORM) {
    const reason = `its format version is ${form}, but this version of mete supports up to ${REGISTRY_FORM}`;
    throw bad('REGISTRY_TOO_NEW', location, form, reason);
  }
  return form;
}

function readOther(registry: Registry, key: string, value: Uint8Array, location: string): void {
  if (key.startsWith(MEMBER)) {
    return void registry.members.set(key.slice(MEMBER.length), decodeEntry('member', key, value, location));
  }
  switch (key) {
    case 'cluster':
      registry.clusterId = decodeEntry('cluster', key, value, location).id;
      return;
    case 'weights':
      for (const { role, weight } of decodeEntry('weights', key, value, location)) {
        registry.weights.set(role, weight);
      }
      return;
    case 'quotas':
      for (const quota of decodeEntry('quotas', key, value, location)) {
        registry.quotas.set(quota.role, quota);
      }
      return;
    case 'revocations':
      for (const id of decodeEntry('revocations', key, value, location).ids) registry.revoked.add(id);
      return;
    case 'admission':
      registry.admission = decodeEntry('admission', key, value, location);
      return;
    case 'promises':
      registry.promises = decodeEntry('promises', key, value, location);
      return;
    case LATE_AGENTS:
      registry.jobs.lateAgents = decodeEntry('lateAgents', key, value, location);
      return;
    case 'usages':
      registry.roleUsages = decodeEntry('usages', key, value, location);
      return;
    case 'maintenance': {
      const read = decodeEntry('maintenance', key, value, location);
      if (read.schedule !== undefined) setSchedule(registry.maintenance, read.schedule);
      startMaintenance(registry.maintenance, read.downMachines ?? []);
      return;
    }
    default:
      throw bad('REGISTRY_CORRUPT', location, key, 'an entry has an unknown key');
  }
}

function enterAgent(
  registry: Registry,
  form: RegistryForm,
  id: AgentId,
  entry: EntryOf<'agent'>,
  location: string,
): void {
  if (entry.info !== undefined) {
    const { id: own } = entry.info;
    if (own !== id) throw bad('REGISTRY_CORRUPT', location, own, `the entry of agent ${id} has this id`);
    registry.agents.set(id, entry.info);
  }
  if (entry.principal !== undefined) registry.principals.set(id, entry.principal);
  if (entry.unreachableTimeMs !== undefined) registry.unreachable.set(id, entry.unreachableTimeMs);
  if (entry.unreachableInfo !== undefined) registry.unreachableInfos.set(id, entry.unreachableInfo);
  if (entry.goneTimeMs !== undefined) registry.gone.set(id, entry.goneTimeMs);
  if (entry.deactivated === true) registry.deactivated.add(id);
  if (entry.draining !== undefined) registry.draining.set(id, entry.draining);
  if (entry.identity !== undefined) registry.identities.set(id, entry.identity);
  form.noteOrder(id, entry.order);
}
