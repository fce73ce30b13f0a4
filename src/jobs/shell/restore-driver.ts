/** Drives a restore or rollback for all controllers: it reads the history, and stores how far the restore has come. */
import type { LogFunction } from '../../base/core.js';
import { errorMessage } from '../../base/errors.js';
import type { Agent, MasterState } from '../../master/core/state.js';
import type { MasterRegistrar } from '../../master/shell/drive-master.js';
import type { Clock } from '../../platform/runner/clock.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { JobOperation } from '../../protocol/stored/jobs.js';
import { AGENT_POLL_MS } from '../core/agent-watch.js';
import { isLost, isService } from '../core/policies.js';
import { createFindings, type Findings, foundNames, RESTORE_GRACE_MS } from '../core/restore/findings.js';
import { type PresentJobs, RollbackWatch } from '../core/restore/rollback.js';
import type { NamedVolume, NamedVolumes } from '../core/volumes/named-volumes.js';
import type { JobHistory } from './job-history.js';

/** How often a restored master looks whether its jobs have caught up. */
const CATCH_UP_CHECK_MS = 50;

interface RestoreOptions {
  readonly state: MasterState;
  readonly clock: Clock;
  readonly log: LogFunction;
  readonly history?: JobHistory | undefined;
  readonly mayAct: () => boolean;
}

interface RestoredJobs extends PresentJobs {
  readonly volumes: NamedVolumes;
  /** The principals that have a controller. */
  readonly principals: () => Iterable<string | null>;
  /** Sends a new list of agents to the controllers. */
  readonly reportAgents: () => void;
  readonly store: (operation: JobOperation) => void;
}

export class RestoreDriver {
  findings: Findings | null = null;
  rollback: RollbackWatch | null = null;
  catchingUp: Promise<void> | null = null;
  private hasStopped = false;
  private hasBegunCatchUp = false;
  private cancelSettling: (() => void) | null = null;

  constructor(
    private readonly options: RestoreOptions,
    private readonly jobs: RestoredJobs,
  ) {}

  load({ registry, previousLeader, isInMemory }: MasterRegistrar): void {
    this.findings = createFindings(registry.jobs, this.jobs);

    // A master without storage begins a new cluster at each start.
    if (isInMemory === true && previousLeader === undefined) return;
    this.rollback = new RollbackWatch(this.options.state, registry, this.findings, this.jobs);
  }

  /** Continues the restore that the registry names. REQUIRES: the controllers have their jobs. */
  start(): void {
    if (this.findings?.isSettled === false) this.beginCatchUp(this.findings);
  }

  stop(): void {
    this.hasStopped = true;
    this.cancelSettling?.();
  }

  missingNames(isVisible: Parameters<typeof foundNames>[1]): string[] {
    if (this.findings === null) return [];

    const { volumes } = this.jobs;
    const isShown = ({ index, role, report }: NamedVolume): boolean =>
      report?.isOfJob === true && isVisible({ index, role, principal: report.principal });
    const withVolumes = volumes.names().filter((name) => volumes.of(name).some(isShown));
    const names = [...new Set([...foundNames(this.findings, isVisible), ...withVolumes])];
    const lacksDescription = (spec?: JobSpec): boolean => spec === undefined || (isLost(spec) && isService(spec));
    return names.filter((name) => lacksDescription(this.jobs.find(name)?.stored.spec));
  }

  /** The next leader reads the evidence again, unless the controllers have had the time to store what follows from it. */
  settleSoon({ restoredMs, generation, skipped }: Findings): void {
    const { clock, log, mayAct } = this.options;
    this.cancelSettling = clock.wakeAt(clock.nowMs() + AGENT_POLL_MS, () => {
      if (!mayAct()) return;

      this.jobs.store({
        type: 'SET_JOB_RESTORE',
        restore: { atMs: restoredMs, generation, settled: true, skipped: { ...skipped } },
      });
      for (const job of this.missingNames(() => true)) {
        log('warn', 'agents have tasks or volumes of a job that the backup lacks; apply it again', { job });
      }
    });
  }

  /** Resolves when the services that agents may be about to report are listed; null if they are. */
  awaitServices(): Promise<void> | null {
    return this.mayLackJobs() ? this.awaitFirstReports() : this.catchingUp;
  }

  /** The agents whose instances are listed, while the registry may lack those of others; null at other times. */
  reportedAgents(): string[] | null {
    const { agents, electedMs, settings } = this.options.state;
    const nowMs = this.options.clock.nowMs();
    const isFirstLeader = this.hasBegunCatchUp || this.rollback?.isNewRegistry === true;
    const sinceMs = isFirstLeader ? (electedMs ?? nowMs) : (this.findings?.restoredMs ?? -Infinity);
    if (nowMs >= sinceMs + settings.agentReregisterTimeoutMs) return null;

    // The jobs need a moment to adopt what an agent has reported.
    const hasReported = ({ reregisteredMs }: Agent): boolean =>
      reregisteredMs === null || (this.catchingUp === null && nowMs >= reregisteredMs + RESTORE_GRACE_MS);
    return [...agents.values()].filter(hasReported).map(({ id }) => id);
  }

  private mayLackJobs(): boolean {
    return !this.hasStopped && this.rollback?.mayLackJobs(this.options.clock.nowMs()) === true;
  }

  private async awaitFirstReports(): Promise<void> {
    while (this.mayLackJobs()) await this.pause();

    if (!this.hasStopped) this.jobs.reportAgents();
    await this.catchingUp;
  }

  private pause(): Promise<void> {
    const { clock } = this.options;
    return new Promise((resolve) => clock.wakeAt(clock.nowMs() + CATCH_UP_CHECK_MS, resolve));
  }

  checkRollback(): void {
    const { log, mayAct } = this.options;
    const findings = this.rollback?.check() ?? null;
    if (findings === null || findings === this.findings || !mayAct()) return;

    log(
      'warn',
      'the registry was rolled back or lost: agents have newer tasks or volumes; adopting them as after a restore',
    );
    this.findings = findings;
    this.cancelSettling?.();
    this.jobs.store({
      type: 'SET_JOB_RESTORE',
      restore: { atMs: findings.restoredMs, generation: findings.generation },
    });
    this.beginCatchUp(findings);
  }

  private beginCatchUp(findings: Findings): void {
    this.hasBegunCatchUp = true;
    void this.readHistory(findings);
    this.catchingUp ??= this.awaitCatchUp();
  }

  private async readHistory(findings: Findings): Promise<void> {
    const { history, log } = this.options;
    findings.isHistoryAwaited = true;
    try {
      await history?.collect(findings, (name) => this.jobs.find(name) !== undefined);
    } catch (error) {
      log('error', `only agents can say what has happened since the backup: ${errorMessage(error)}`);
    }

    findings.isHistoryAwaited = false;
    if (!this.hasStopped) this.jobs.reportAgents();
  }

  private async awaitCatchUp(): Promise<void> {
    const isBehind = (): boolean =>
      this.findings!.isInGrace || [...this.jobs.principals()].some((one) => !this.findings!.caughtUp.has(one));
    while (isBehind() && !this.hasStopped) await this.pause();
    this.catchingUp = null;
  }
}
