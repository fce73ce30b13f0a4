/**
 * What users have asked for, and what their tasks have reported. The model checks each report against the promises that
 * must hold at every moment. It has no I/O, and shares no code with mete.
 */
import { type Judge, usedAllowances } from './promises.js';

/** All jobs of the team have this in their names and output, so that a leak is easy to find. */
export const MARK = 'private';
export const WEB = `${MARK}-web`;
/** The service with a volume. */
export const DB = `${MARK}-db`;
export const SERVICES = [WEB, DB];

/** A line of instance.sh. */
export interface Report {
  readonly event: string;
  readonly job: string;
  readonly index: number;
  readonly pid: number;
  readonly host: string;
  readonly facts: readonly string[];
}

/** The process of an instance, with the facts of its start. */
export interface Run extends Report {
  state: 'running' | 'done' | 'killed';
  looks: number;
  /** A step has given mete a reason to start this index again. */
  mayRepeat: boolean;
  /** A user has asked for one more run of its index. */
  isRequeued?: boolean;
  /** A user has asked for its replacement. */
  mustEnd?: boolean;
  /** The master has lost contact with it. */
  wasUnreachable?: boolean;
}

/** The state of the team's project at a deploy. */
export interface Release {
  readonly id: number;
  readonly checksum: string;
  readonly directory: string;
}

export interface Service {
  release: Release;
  owner: string;
  count: number;
  isStopped: boolean;
  /** False after the restore of a backup that lacks it. Its instances run on. */
  isListed: boolean;
  readonly revisions: Map<number, Release>;
}

export interface Batch {
  readonly name: string;
  readonly owner: string;
  /** The exit status of each index. */
  readonly statuses: readonly number[];
  /** The job that must succeed first. */
  readonly after?: Batch;
  readonly isScheduled?: boolean;
  readonly isUrgent?: boolean;
  readonly isGang?: boolean;
  /** Its stop was confirmed. */
  isCancelled?: boolean;
  /** It fills the cluster, and may be preempted. */
  readonly isFiller?: boolean;
  /** Some of its indices run until the play releases them. */
  isGated?: boolean;
  /** Its end has been seen and checked. */
  hasEnded?: boolean;
  isDeleted?: boolean;
  /** The history has its deletion, so only a backup that has it brings it back. */
  wasDeleted?: boolean;
  /** A backup that lacks it was restored, so it starts nothing any more. */
  isLost?: boolean;
  /** It is lost, and perhaps no source knows it. */
  isForgotten?: boolean;
}

export interface Snapshot {
  readonly services: Map<string, Service>;
  readonly batches: Map<string, Batch>;
}

export class Model {
  readonly releases: Release[] = [];
  readonly services = new Map<string, Service>();
  readonly batches = new Map<string, Batch>();
  /** A restore has loaded an earlier description of the service with a volume, which must not take effect. */
  isDatabaseOutdated = false;
  /** A restore has loaded the owner's latest release, but a volume without an instance was last used by another. */
  mayNeedDowngrade = false;
  /** By index of the service with a volume. */
  readonly volumes = new Map<number, { host: string; rows: string }>();
  /** Services of which no instance may end. */
  readonly steady = new Set<string>();
  /** Services that have had an unreachable instance since they last settled. */
  private readonly replacing = new Set<string>();
  /** Services that must keep an instance. */
  readonly available = new Set<string>();
  /** Instances that the registry has lost, and that no user has ended since. */
  readonly kept = new Set<Run>();
  /** Hosts on which no instance may start. */
  readonly closed = new Set<string>();
  /** Hosts whose tasks are being ended, also those that are just starting. */
  readonly evicting = new Set<string>();
  /** Hosts that a step keeps from answering the master, while their tasks run on. */
  readonly disturbed = new Set<string>();
  /** A job with a promised start, and a later array that would delay it if all its indices ran. */
  promised: { job: Batch; rival: Batch } | null = null;
  readonly runs: Run[] = [];

  constructor(private readonly judge: Judge) {}

  running(job?: string): Run[] {
    return this.runs.filter((run) => run.state === 'running' && (job === undefined || run.job === job));
  }

  runsOf(job: string, index: number): Run[] {
    return this.runs.filter((run) => run.job === job && run.index === index);
  }

  observe(report: Report): void {
    if (report.event === 'start') return this.started(report);

    const run = this.running(report.job).find(({ pid }) => pid === report.pid);
    if (run === undefined) return;

    if (report.event === 'look') {
      run.looks++;
      this.checkFiles(report);
    } else {
      run.state = report.event === 'done' ? 'done' : 'killed';
      this.checkEnd(run);
    }
  }

  /** A user or a fault may end all instances of this service. */
  allowOutage(name: string): void {
    this.steady.delete(name);
    this.available.delete(name);
  }

  /** All instances of this service are as its users have asked. */
  settled(name: string): void {
    this.steady.add(name);
    this.replacing.delete(name);
    if (this.running(name).length > 1) this.available.add(name);
  }

  /** The tasks of a host are about to end: by a drain, which moves instances without a volume, or by its loss. */
  evict(host: string, cause: 'drain' | 'loss'): void {
    this.evicting.add(host);
    this.promised = null;
    for (const run of this.runs.filter((one) => one.host === host)) {
      if (this.batches.get(run.job)?.hasEnded !== true) run.mayRepeat = true;
    }

    for (const name of SERVICES) {
      const isSpared = this.steady.has(name) && this.running(name).every((run) => run.host !== host);
      const service = this.services.get(name);

      // An instance that has yet to report its start may be on this host, also one that replaces an unreachable one.
      if (this.running(name).length !== service?.count || this.replacing.has(name)) this.steady.delete(name);
      if (isSpared) continue;

      this.steady.delete(name);
      if (cause === 'loss' || name === DB) this.available.delete(name);
    }
  }

  /** The master has given up waiting for a host. If a step has caused that, it may replace the instances there. */
  becameUnreachable(host: string): void {
    if (!this.disturbed.has(host)) return;

    this.promised = null;
    for (const run of this.runs.filter((one) => one.host === host)) {
      const batch = this.batches.get(run.job);
      const isOfGang = batch?.isGang === true && !batch.hasEnded;
      if (isOfGang) run.mayRepeat = true;
      if (isOfGang || run.job === WEB) run.wasUnreachable = true;
      if (this.running(WEB).includes(run)) this.replacing.add(WEB);
    }
  }

  snapshot(): Snapshot {
    return structuredClone({ services: this.services, batches: this.batches });
  }

  /** Jobs return to their descriptions in the backup. Volumes, running instances and results stay. */
  restore(snapshot: Snapshot): void {
    for (const name of SERVICES) this.restoreService(name, structuredClone(snapshot.services.get(name)));

    for (const batch of this.batches.values()) {
      const saved = snapshot.batches.get(batch.name);
      batch.isLost = saved === undefined || saved.isLost;
      batch.isForgotten = batch.isLost && batch.isScheduled;
      batch.isDeleted = saved === undefined ? batch.wasDeleted : saved.isDeleted;
      batch.hasEnded = saved === undefined ? batch.wasDeleted : saved.hasEnded;
    }
  }

  private restoreService(name: string, saved: Service | undefined): void {
    const present = this.services.get(name);
    if (saved?.isListed !== true) {
      // A backup may have a service without its description. That returns, too, if it was deleted since.
      if (present !== undefined) present.isListed = false;
      else if (saved !== undefined) this.services.set(name, saved);
      return;
    }

    if (name === DB && saved.release.id === present?.release.id) {
      const lastRuns = [...this.volumes.keys()].map((index) => this.runsOf(DB, index).at(-1)!);
      this.mayNeedDowngrade = lastRuns.some(({ facts: [release] }) => Number(release) !== saved.release.id);
    }

    const isSame = saved.release.id === present?.release.id && saved.owner === present.owner;
    if (name === DB && present !== undefined && (!isSame || saved.count < present.count)) {
      // The backup's further instances may start, and end when the owner applies the latest file.
      if (saved.count > present.count) this.steady.delete(name);

      Object.assign(present, { revisions: saved.revisions, isListed: true });
      this.isDatabaseOutdated = true;
      return;
    }

    if (!isSame || saved.count < present.count) this.steady.delete(name);
    if (saved.count < 2) this.available.delete(name);
    if (present?.isStopped === false) saved.isStopped = false;
    this.services.set(name, saved);
  }

  private started(report: Report): void {
    const { job, index, host } = report;
    const batch = this.batches.get(job);
    if (batch === undefined) this.checkFiles(report);
    else this.checkBatchStart(batch, report);

    const hasVolumeThere = job === DB && this.runsOf(job, index).at(-1)?.host === host;
    const isMisplaced = this.closed.has(host) && !hasVolumeThere && !batch?.isScheduled;
    this.judge.check('placement', !isMisplaced, `${job}.${index} starts on ${host}, which takes no new work`);

    const isSecond = job !== WEB && this.running(job).some((run) => run.index === index && !run.wasUnreachable);
    this.judge.check('once', !isSecond, `${job}.${index} runs twice at the same time`);

    const mayRepeat = batch?.isFiller === true || this.evicting.has(host);
    this.runs.push({ ...report, state: 'running', looks: 0, mayRepeat });
    this.checkPromisedStart();
  }

  private checkPromisedStart(): void {
    if (!this.promised?.job.isGated) return;

    const { job, rival } = this.promised;
    const isDelayed = this.running(rival.name).length === rival.statuses.length;
    this.judge.check('plans', !isDelayed, `${rival.name} has taken the resources that were promised to ${job.name}`);
  }

  private checkBatchStart({ after, isScheduled, isCancelled }: Batch, { job, index, facts }: Report): void {
    const last = this.runsOf(job, index).findLast((run) => !isScheduled || run.facts[0] === facts[0]);
    this.judge.check('once', !isCancelled, `${job}.${index} starts after its stop`);
    if (last !== undefined && !last.isRequeued) {
      this.judge.check('once', this.mayRepeat(last), `${job}.${index} starts again for no reason`);
      usedAllowances.add('an index ran again');
    }
    if (after === undefined) return;

    const isDue = after.statuses.every((status, i) => status === 0 && this.hasFinished(after.name, i));
    this.judge.check('statuses', isDue, `${job} starts although ${after.name} has not succeeded`);
  }

  /** The ranks of a gang end and start again together. */
  private mayRepeat({ job, mayRepeat }: Run): boolean {
    return (
      mayRepeat || (this.batches.get(job)?.isGang === true && this.runs.some((run) => run.job === job && run.mayRepeat))
    );
  }

  hasFinished(job: string, index: number): boolean {
    return this.runsOf(job, index).some(({ state }) => state === 'done');
  }

  private checkFiles({ job, index, host, facts }: Report): void {
    const [release, checksum, folder, rows = ''] = facts;
    const hasOwnBytes = this.releases[Number(release)]?.checksum === checksum;
    this.judge.check('versions', hasOwnBytes, `${job}.${index} runs release ${release} with other bytes`);
    this.judge.check('folders', folder === 'own', `${job}.${index} reports its folder as "${folder}"`);
    if (job !== DB) return;

    const written = this.volumes.get(index)?.rows ?? '';
    const isWhole = rows.startsWith(written) && rows.endsWith(',');
    this.judge.check('volumes', isWhole, `the volume of ${job}.${index} had "${written}", and now has "${rows}"`);
    this.volumes.set(index, { host, rows });
  }

  private checkEnd(run: Run): void {
    const { job, index, host, state } = run;
    this.judge.check('ignorance', !this.kept.has(run), `${job}.${index} was ended by a registry that has lost it`);

    const isDown = this.available.has(job) && this.running(job).length === 0;
    if (isDown && this.services.get(job)?.isListed === false && this.evicting.has(host)) {
      usedAllowances.add('a drain ended a service that a restore had lost');
      this.available.delete(job);
    } else {
      this.judge.check('availability', !isDown, `${job} has no running instance`);
    }

    // Of an unreachable instance and its replacement, one must go on.
    const twin = this.running(job).find((one) => one.index === index);
    if (twin !== undefined && (run.wasUnreachable || twin.wasUnreachable)) {
      usedAllowances.add('an instance on an unreachable agent was replaced');
      return;
    }

    const batch = this.batches.get(job);
    const mustGoOn =
      batch === undefined ? this.steady.has(job) : batch.isGated && state === 'killed' && !this.mayRepeat(run);
    this.judge.check('continuity', !mustGoOn, `${job}.${index} was ended for no reason`);
  }
}
