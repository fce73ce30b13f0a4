/** The metrics of an agent at `/metrics`. */
import { diskSpace } from '../../platform/system/disk-space.js';
import {
  counter,
  gauge,
  type Metric,
  PROCESS_METRICS,
  type ProcessFigures,
} from '../../platform/telemetry/typed-metrics.js';
import type { AgentState } from '../core/state.js';

export interface AgentFigures extends ProcessFigures {
  readonly state: AgentState;
}

export const AGENT_METRICS: readonly Metric<AgentFigures>[] = [
  gauge('mete_agent_registered', '1 while the agent is registered.', [], ({ state }) =>
    Number(state.phase === 'RUNNING'),
  ),
  gauge('mete_agent_executors', 'Executors; each command has one.', [], ({ state }) => state.containers.size),
  counter('mete_agent_tasks_ended_total', 'Tasks that have ended since the start.', ['state'], ({ state }) =>
    [...state.tasksEnded].map(([name, count]) => [count, name]),
  ),
  gauge(
    'mete_agent_disk_used_ratio',
    'Used share of the disk of --work-dir: of its bytes or its inodes.',
    [],
    ({ state }) => diskSpace(state.config.workDir).usedShare,
  ),
  gauge(
    'mete_agent_disk_pressure',
    '1 while that disk is nearly full, and the agent gets no new tasks.',
    [],
    ({ state }) => Number(state.hasDiskPressure === true),
  ),
  ...PROCESS_METRICS,
];
