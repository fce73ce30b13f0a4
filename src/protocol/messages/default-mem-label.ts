/** Marks a task whose `mem` is a default. Its user has promised no amount, so the task exceeds none. */
export const DEFAULT_MEM_LABEL = { key: 'mete.mem', value: 'default' } as const;

/** The `mem` of a task that states none, in mete as in `mesos-execute`, Marathon and Chronos. */
export const DEFAULT_MEM_MB = 128;
