/** Marks a task whose `mem` is a default. Its user has promised no amount, so the task exceeds none. */
export const DEFAULT_MEM_LABEL = { key: 'mete.mem', value: 'default' } as const;
