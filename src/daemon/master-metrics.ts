/** The metrics of a master at `/metrics`. Only the leader has those of the cluster. */
import { JOB_METRICS, type JobFigures } from '../jobs/shell/metrics.js';
import type { MasterState } from '../master/core/state.js';
import type { RegistrySpace } from '../platform/storage/registrar.js';
import {
  counter,
  gauge,
  type Metric,
  type MetricInfo,
  PROCESS_METRICS,
  type ProcessFigures,
  type Sample,
} from '../platform/telemetry/typed-metrics.js';
import type { MasterJson } from '../protocol/master-responses.js';
import { fromMilli } from '../resources/amount.js';
import type { ProbedFigures } from './master-probes.js';
import { conflictsIn } from '../master/core/agents/claimants.js';

export interface MasterFigures extends ProcessFigures, ProbedFigures {
  /** Null unless the master leads. */
  readonly state: MasterState | null;
  readonly isContending: boolean;
  /** Empty unless the master has won an election. */
  readonly masters: readonly MasterJson[];
  readonly jobs: JobFigures;
  readonly registry: (RegistrySpace & { readonly budgetBytes: number; readonly principalBudgetBytes: number }) | null;
}

type Read = Metric<MasterFigures>['read'];

function ofLeader(read: (state: MasterState) => ReturnType<Read>): Read {
  return ({ state }) => (state === null ? [] : read(state));
}

function agentsByState({ agents, recoveredAgents, unreachableAgents }: MasterState): Sample[] {
  const connected = [...agents.values()].filter(({ link }) => link !== null).length;
  return [
    [connected, 'connected'],
    [agents.size - connected, 'disconnected'],
    [recoveredAgents.size, 'awaited'],
    [unreachableAgents.size, 'unreachable'],
  ];
}

function amounts(of: 'total' | 'used'): Read {
  return ofLeader(({ counters }) => [...counters[of].nonRevocable].map(([name, milli]) => [fromMilli(milli), name]));
}

export const MASTER_METRICS: readonly Metric<MasterFigures>[] = [
  gauge('mete_master_leading', '1 if this master leads.', [], ({ state }) => Number(state !== null)),
  gauge('mete_master_contending', '1 if this master is in the election.', [], ({ isContending }) =>
    Number(isContending),
  ),
  gauge('mete_master_standbys', 'Masters that could take over; only with --zk.', [], ({ masters }) =>
    masters.length === 0 ? [] : masters.filter(({ state }) => state === 'standby').length,
  ),
  gauge('mete_master_acls_differ', "1 if the ACLs of a master differ from the leader's.", ['master'], ({ masters }) =>
    masters.map(({ address, same_acls: isSame }) => [Number(isSame === false), address]),
  ),
  gauge(
    'mete_agents',
    'Agents by state: connected, disconnected, awaited (not back since the failover) or unreachable.',
    ['state'],
    ofLeader(agentsByState),
  ),
  gauge(
    'mete_agent_conflicts',
    'Machines that claim the id of another agent, and wait for mete agent resolve.',
    [],
    ofLeader(({ claimants }) => conflictsIn(claimants).length),
  ),
  gauge(
    'mete_frameworks',
    'Frameworks, also those of jobs.',
    [],
    ofLeader(({ frameworks }) => frameworks.size),
  ),
  gauge(
    'mete_resources_capacity',
    'Scalar resources of the agents; mem and disk in MB.',
    ['resource'],
    amounts('total'),
  ),
  gauge('mete_resources_used', 'Scalar resources that tasks and executors hold.', ['resource'], amounts('used')),
  counter(
    'mete_tasks_ended_total',
    'Tasks that have ended under this leader.',
    ['state'],
    ofLeader(({ counters }) => Object.entries(counters.ended).map(([state, count]) => [count, state])),
  ),
  gauge('mete_registry_size_bytes', 'Size of the registry.', [], ({ registry }) => registry?.usedBytes ?? []),
  gauge(
    'mete_registry_budget_bytes',
    'Size at which jobs are refused.',
    [],
    ({ registry }) => registry?.budgetBytes ?? [],
  ),
  gauge(
    'mete_principal_jobs_size_bytes',
    'Size of the jobs of a principal in the registry, also of ended ones.',
    ['principal'],
    ({ registry, jobs }) =>
      registry === null ? [] : [...jobs.principals].map((principal) => [registry.bytesOf(principal), principal]),
  ),
  gauge(
    'mete_principal_jobs_budget_bytes',
    'Size at which the jobs of a principal are refused.',
    [],
    ({ registry }) => registry?.principalBudgetBytes ?? [],
  ),
  gauge('mete_registry_full', '1 while the registry has no space for new jobs.', [], ({ registry }) =>
    registry === null ? [] : Number(registry.isFull),
  ),
  gauge(
    'mete_election_server_up',
    '1 if a member of etcd responds, and has a quorum.',
    ['server'],
    ({ electionServers }) => [...electionServers].map(([server, isUp]) => [Number(isUp), server]),
  ),
  gauge(
    'mete_master_disk_used_ratio',
    'Used share of the disk of work_dir, history_dir or store.',
    ['setting'],
    ({ disks }) => disks,
  ),
  gauge('mete_store_failing', '1 if this master cannot read or write the file store.', [], ({ store }) =>
    store === null ? [] : Number(store.isFailing),
  ),
  gauge(
    'mete_backup_last_success_timestamp_seconds',
    'The last complete backup, as noted in the file store; 0 if there was none.',
    [],
    ({ store }) => (store?.backupMs === undefined ? [] : store.backupMs / 1000),
  ),
  ...JOB_METRICS,
  ...PROCESS_METRICS,
];

export const MASTER_DURATIONS = {
  allocation: {
    type: 'histogram',
    name: 'mete_allocation_duration_seconds',
    help: 'Time of an allocation cycle.',
    labels: [],
  },
  write: {
    type: 'histogram',
    name: 'mete_registry_write_duration_seconds',
    help: 'Time of a write to the registry.',
    labels: [],
  },
} as const satisfies Record<string, MetricInfo>;
