/** The history as evidence after a restore: notes of jobs, records of removed jobs, and ended tasks. */
import { join } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import type { HistorySettings, TaskHistory } from '../../master/shell/history/history.js';
import { copyOf, type HistoryRecord } from '../../master/shell/history/record.js';
import { hasEnded } from '../../framework/task/core/outcome.js';
import type { Reason, TaskStatus } from '../../protocol/messages/task.js';
import type { FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import { migrateNote } from '../../protocol/stored/migrations/sequences.js';
import { sequenceIn } from '../../protocol/task-sequence.js';
import type { JobNote } from '../../protocol/stored/job-runs.js';
import { addAttempt, addNote, addRemoval } from '../core/restore/evidence.js';
import type { Findings } from '../core/restore/findings.js';
import type { ArchivedFacts } from './archive-keys.js';
import { JobArchive } from './archive.js';
import { filterIn } from './job-filter.js';

/** The end of a task may reach the registry this long after the task has ended, and so be missing in a backup. */
const LATE_END_MS = 3_600_000;

function addRecord(findings: Findings, record: HistoryRecord): void {
  const { owner, agent, state, reason, message, exit, amounts, startMs, endMs } = record;
  const id = record.id as TaskId;
  const status: TaskStatus = {
    taskId: id,
    state,
    message,
    timestamp: endMs / 1000,
    ...exit,
    ...(reason === '' ? {} : { reason: reason as Reason }),
  };
  const index = Number(record.name.slice(owner.job.length + 1));
  if (!hasEnded(status) || !Number.isInteger(index) || agent.id === undefined) return;

  addAttempt(findings, owner.job, {
    id,
    sequence: sequenceIn(id),
    index,
    principal: owner.principal || null,
    role: owner.role,
    user: owner.user === owner.frameworkUser ? undefined : owner.user,
    frameworkId: owner.frameworkId as FrameworkId,
    agentId: agent.id,
    hostname: agent.hostname,
    startedMs: startMs,
    end: status,
    labels: null,
    amounts,
  });
}

export class JobHistory {
  readonly archive: JobArchive;
  private readonly notes: JobArchive<JobNote>;

  constructor(
    settings: HistorySettings,
    private readonly tasks: Pick<TaskHistory, 'read'>,
    private readonly nowMs: () => number,
    log: LogFunction,
  ) {
    this.archive = new JobArchive(settings, nowMs, log);
    this.notes = new JobArchive({ ...settings, directory: join(settings.directory, 'notes') }, nowMs, log);
  }

  note(notes: readonly JobNote[]): void {
    const ended = this.nowMs() / 1000;
    const factsOf = ({ run: { number, outline }, principal, after }: JobNote): ArchivedFacts => ({
      first: number,
      last: number,
      name: outline.name,
      jobName: outline.name,
      user: '',
      principal,
      role: '',
      created: 0,
      ended,
      sequence: after,
    });
    this.notes.add(notes.map((note) => [factsOf(note), note]));
  }

  /** Adds what has happened since the backup. `isKnown`: whether the backup has a job. Rejects with MeteError. */
  async collect(findings: Findings, isKnown: (name: string) => boolean): Promise<void> {
    const sinceMs = Math.max(0, findings.backupMs - LATE_END_MS);
    // A leader whose clock was behind has dated its records before the backup, so the sequence numbers count, too.
    const isNews = ({ ended, jobName = '', sequence = 0 }: ArchivedFacts): boolean =>
      (ended ?? Infinity) >= sinceMs / 1000 || findings.mayLack(jobName, sequence);
    const filter = filterIn('', null);
    const [notes, removed] = await Promise.all([
      this.notes.findAll(filter, isNews),
      this.archive.findAll(filter, isNews),
    ]);

    // A job must get its tasks and notes together, since a note may concern the end of a task.
    const removals = new Map(
      removed.filter(({ facts }) => facts.isReplaced !== true).map(({ facts }) => [facts.jobName!, facts]),
    );
    const records: HistoryRecord[] = [];
    const add = (record: HistoryRecord): void => {
      const { id, owner, endMs } = record;
      if (owner.runsJobs !== true || id === '') return;

      const sequence = sequenceIn(id);
      const isOfRemoved = !isKnown(owner.job) && sequence <= (removals.get(owner.job)?.sequence ?? -1);
      if (!isOfRemoved && (endMs >= sinceMs || findings.mayLack(owner.job, sequence))) records.push(copyOf(record));
    };
    await this.tasks.read(
      () => ({ wants: () => true, add }),
      () => true,
    );

    for (const record of records) addRecord(findings, record);
    for (const { json } of notes) addNote(findings, migrateNote(JSON.parse(json) as JobNote));
    for (const [name, { last, sequence = 0, isDeleted = false }] of removals) {
      addRemoval(findings, name, last, { sequence, isDeleted });
    }
  }

  /** Never rejects. */
  async close(): Promise<void> {
    await Promise.all([this.archive.close(), this.notes.close()]);
  }
}
