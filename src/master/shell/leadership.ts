/**
 * Leader election of a master. It contends, then watches for the leader. Once elected it reads the registry and serves.
 * While another master leads, it redirects there and contends again when its candidacy is lost.
 *
 * A leader whose session expired, or may have expired, exits at once: its state may be stale. So every action checks
 * `mayAct` first.
 */
import type { LogFunction } from '../../base/core.js';
import type { Candidacy, Election } from '../../platform/ha/election.js';
import type { MasterInfo } from '../../protocol/messages/framework.js';
import type { LeadershipStatus } from './leadership-status.js';

export interface LeadershipOptions {
  readonly election: Election;
  readonly masterInfo: MasterInfo;
  readonly log: LogFunction;
  /** Called when elected: reads the registry; resolves when the core has it. */
  readonly takeOver: () => Promise<void>;
  /** Whether the core has recovered from the registry. */
  readonly isRecovered: () => boolean;
  /** Exits at once; nothing may be sent after this. */
  readonly leave: (reason: string) => void;
}

/** Interval to recheck the session while it is not confirmed. */
const RECHECK_INTERVAL_MS = 200;

export class Leadership {
  isElected = false;
  private leader: MasterInfo | null = null;
  private candidacy: Candidacy | null = null;
  private hasEnded = false;
  private recheckTimer: NodeJS.Timeout | undefined;
  private resolveStart!: () => void;
  private rejectStart!: (error: unknown) => void;

  constructor(private readonly options: LeadershipOptions) {}

  /** Starts to contend. Resolves when this master is elected and has read the registry, however long that takes. */
  begin(): Promise<void> {
    const done = new Promise<void>((resolve, reject) => {
      this.resolveStart = resolve;
      this.rejectStart = reject;
    });
    void this.contend();
    this.options.election.watch((leader) => this.detected(leader));
    return done;
  }

  /** Whether this master is in the election, and so leads or could take over. */
  get isContending(): boolean {
    return this.candidacy?.isCertain() === true;
  }

  status(): LeadershipStatus {
    const { leader } = this;
    if (this.isElected) {
      if (!this.mayAct()) return { type: 'leaderless' };
      return { type: this.options.isRecovered() ? 'leading' : 'recovering' };
    }
    if (leader === null || leader.id === this.options.masterInfo.id) return { type: 'leaderless' };
    const hostname = leader.hostname ?? leader.address?.ip ?? '';
    return { type: 'following', leader: { hostname, port: leader.port } };
  }

  /** False after the leadership is lost; then the master is exiting. */
  mayAct(): boolean {
    if (this.hasEnded) return false;
    if (!this.isElected || this.candidacy?.isCertain() === true) return true;
    this.loseLeadership('session expired: no response from the election servers');
    return false;
  }

  /** Ends the candidacy and the session. */
  async close(): Promise<void> {
    this.hasEnded = true;
    await this.options.election.close();
  }

  /** Contends for leadership, again after each lost candidacy. */
  private async contend(): Promise<void> {
    const { election, masterInfo, log } = this.options;
    while (!this.hasEnded) {
      try {
        this.candidacy = await election.contend(masterInfo);
      } catch (error) {
        if (!this.hasEnded) this.end(`Failed to contend: ${(error as Error).message}`, error);
        return;
      }
      this.checkLeadership();
      const cause = await this.candidacy.lost;
      this.candidacy = null;
      if (this.isElected) return this.loseLeadership(cause);
      if (!this.hasEnded) log('warn', 'candidacy lost, contending again', { reason: cause });
    }
  }

  private detected(leader: MasterInfo | null): void {
    if (this.hasEnded) return;
    const { masterInfo, log } = this.options;
    this.leader = leader;
    const isSelf = leader?.id === masterInfo.id;
    if (leader === null) log('info', 'no leading master');
    else if (isSelf) log('info', 'elected as the leading master');
    else log('info', 'detected leading master', { id: leader.id, address: leader.pid });
    const other = leader === null ? 'no leading master' : `the leading master is ${leader.pid ?? leader.id}`;
    if (this.isElected && !isSelf) this.loseLeadership(other);
    else this.checkLeadership();
  }

  /** Takes over if this master is the detected leader and its session is confirmed; otherwise checks again later. */
  private checkLeadership(): void {
    if (this.isElected || this.hasEnded || this.candidacy === null) return;
    if (this.leader?.id !== this.options.masterInfo.id) return;
    if (!this.candidacy.isCertain()) {
      clearTimeout(this.recheckTimer);
      this.recheckTimer = setTimeout(() => this.checkLeadership(), RECHECK_INTERVAL_MS).unref();
      return;
    }
    this.isElected = true;
    this.options.takeOver().then(this.resolveStart, (error: Error) => {
      this.end(`Recovery failed: ${error.message}`, error);
    });
  }

  private loseLeadership(cause: string): void {
    this.end(`Lost leadership: ${cause}`, null);
  }

  private end(reason: string, error: unknown): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (error !== null) this.rejectStart(error);
    this.options.leave(reason);
  }
}
