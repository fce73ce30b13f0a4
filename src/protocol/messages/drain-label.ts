/**
 * The label of a task that its framework moves itself when its agent is drained. The master reports the drain with a
 * status that has the reason REASON_AGENT_DRAINING, and kills the task only after a deadline (docs/run/updates.md).
 */
export const MOVES_LABEL = { key: 'mete.drain', value: 'move' } as const;
