/** The CPU time, memory and disk that are really in use, as their agent measures them. */
import { useRef } from 'preact/hooks';
import type { AgentStateJson, ContainerUseJson } from '../../protocol/agent-responses.js';
import type { AgentJson } from '../../protocol/master-responses.js';
import { amountOf } from '../columns/column.js';
import { useAgent } from './agent-client.jsx';
import type { Fact } from './components.jsx';
import type { ExecutorIds } from './executor-ids.js';
import { amount, count, percent } from './format.js';

type Containers = readonly ContainerUseJson[];
type Statistics = ContainerUseJson['statistics'];

const MB = 1024 ** 2;

const keyOf = (one: ContainerUseJson): string => `${one.framework_id} ${one.executor_id}`;

/** The cpus in use between two samples. A container that is only in one of them does not count. */
function cpusBetween(before: Containers, now: Containers): number {
  const former = new Map(before.map((one) => [keyOf(one), one.statistics]));
  const secondsOf = (of: Statistics): number => of.cpus_user_time_secs + of.cpus_system_time_secs;

  let cpus = 0;
  for (const container of now) {
    const last = container.statistics;
    const first = former.get(keyOf(container)) ?? last;
    const period = last.timestamp - first.timestamp;
    if (period > 0) cpus += Math.max(0, secondsOf(last) - secondsOf(first)) / period;
  }
  return cpus;
}

function usePrevious<T>(value: T | null): T | null {
  const known = useRef<{ previous: T | null; value: T | null }>({ previous: null, value });
  if (known.current.value !== value) known.current = { previous: known.current.value, value };
  return known.current.previous;
}

function sizeText(usedMb: number, limitMb: number): string {
  const used = amount(usedMb, 'mem');
  return limitMb > 0 ? `${used} of ${amount(limitMb, 'mem')}, ${percent(usedMb / limitMb)}` : used;
}

/** All files on the disk count, also those of other programs. */
export function diskFacts(state: AgentStateJson | null): Fact[] {
  if (state?.work_disk === undefined) return [];

  const { total_bytes: total, free_bytes: free } = state.work_disk;
  return [
    { name: 'Disk usage', value: `${sizeText((total - free) / MB, total / MB)}; ${amount(free / MB, 'mem')} free` },
  ];
}

/** The usage of one executor, or of all on an agent that the user may see. */
export function useUsageFacts(agent: AgentJson | undefined, ids?: ExecutorIds): Fact[] {
  const { data, error } = useAgent<Containers>(agent, 'monitor/statistics');
  const before = usePrevious(data);
  if (agent === undefined || data === null || error !== null) return [];

  const shown = data.filter((one) => ids === undefined || keyOf(one) === `${ids.frameworkId} ${ids.executorId}`);
  if (ids !== undefined && shown.length === 0) return [];

  const sum = (name: keyof Statistics): number =>
    shown.reduce((total, { statistics }) => total + (statistics[name] || 0), 0);
  const cpus = ids === undefined ? amountOf(agent.resources, 'cpus') : sum('cpus_limit');
  const memoryMb = ids === undefined ? amountOf(agent.resources, 'mem') : sum('mem_limit_bytes') / MB;
  return [
    { name: 'CPU usage', value: before === null ? '…' : `${cpusBetween(before, shown).toFixed(2)} of ${cpus}` },
    { name: 'Memory usage', value: sizeText(sum('mem_rss_bytes') / MB, memoryMb) },
    { name: 'Processes', value: count(sum('processes')) },
  ];
}
