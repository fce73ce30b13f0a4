/**
 * Index of the live records of a run log (run-log.ts): the position of each value in the file, grouped by task, since
 * records of a task are written and removed together.
 */

/** A live record and the position of its value in the file. */
export interface RecordPosition {
  readonly key: string;
  at: number;
  length: number;
}

/** The prefix of a key up to the slash after the task id, or else after the run or framework. */
function groupOf(key: string): string {
  const tasks = key.indexOf('/tasks/');
  return key.slice(0, (tasks < 0 ? key.lastIndexOf('/') : key.indexOf('/', tasks + '/tasks/'.length)) + 1);
}

/** The first two parts of a group: `runs/<container id>/`. Empty for groups with a single part. */
function runOf(group: string): string {
  return group.slice(0, group.indexOf('/', group.indexOf('/') + 1) + 1);
}

export class LiveRecords {
  private readonly groups = new Map<string, RecordPosition[]>();
  /** The groups of each run. */
  private readonly runs = new Map<string, Set<string>>();

  /** The records of each group. */
  values(): Iterable<RecordPosition[]> {
    return this.groups.values();
  }

  set(key: string, at: number, length: number): void {
    const group = groupOf(key);
    const positions = this.groups.get(group);
    if (positions === undefined) {
      this.groups.set(group, [{ key, at, length }]);
      const run = runOf(group);
      const groups = this.runs.get(run);
      if (groups === undefined) this.runs.set(run, new Set([group]));
      else groups.add(group);
      return;
    }
    const known = positions.find((position) => position.key === key);
    if (known === undefined) positions.push({ key, at, length });
    else Object.assign(known, { at, length });
  }

  /** Removes a key, or all keys below a prefix that ends with a slash. */
  remove(key: string): void {
    if (!key.endsWith('/')) this.removeRecord(key);
    else if (key.includes('/tasks/')) this.removeGroup(key);
    else if (key === runOf(key)) for (const group of this.runs.get(key) ?? []) this.removeGroup(group);
    else for (const group of this.groups.keys()) if (group.startsWith(key)) this.removeGroup(group);
  }

  private removeRecord(key: string): void {
    const group = groupOf(key);
    const positions = this.groups.get(group);
    const i = positions === undefined ? -1 : positions.findIndex((position) => position.key === key);
    if (i >= 0) positions!.splice(i, 1);
    if (positions?.length === 0) this.removeGroup(group);
  }

  private removeGroup(group: string): void {
    this.groups.delete(group);
    const run = runOf(group);
    const groups = this.runs.get(run);
    groups?.delete(group);
    if (groups?.size === 0) this.runs.delete(run);
  }
}
