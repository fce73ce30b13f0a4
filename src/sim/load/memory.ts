/** The memory that the master needs per agent and per task. */
import type { Row } from './figures.js';
import type { Measured } from './result.js';
import type { Watch } from './watch.js';

/** With fewer of them, garbage in the heap dominates the memory per item. */
const MIN_AGENTS = 1000;
const MIN_TASKS = 50_000;

export const rssOf = (master: Readonly<Record<string, number>>): number => master['process/rss_bytes'] ?? 0;

export function memoryOf(
  { rows }: Watch,
  { agents, beforeBytes, joinedBytes }: { agents: number; beforeBytes: number; joinedBytes: number },
): Measured['memory'] {
  /** Zero while the memory of the master is unknown. */
  const liveOf = ({ liveTasks = 0, masterRssBytes }: Row): number => (masterRssBytes === undefined ? 0 : liveTasks);
  const fullest = rows.reduce<Row>((most, { figures }) => (liveOf(figures) > liveOf(most) ? figures : most), {});
  const taskBytes = (fullest['masterRssBytes'] ?? joinedBytes) - joinedBytes;
  // A master that has not grown has reused the memory of earlier work, so its need is unknown.
  const each = (bytes: number, count: number, least: number): number | null =>
    count < least || bytes <= 0 ? null : Math.round(bytes / count);
  return {
    bytesPerAgent: each(joinedBytes - beforeBytes, agents, MIN_AGENTS),
    bytesPerTask: each(taskBytes, liveOf(fullest), MIN_TASKS),
  };
}
