/**
 * The framework of a role: its subscription and its stated demand. If it was removed while it was disconnected, a new
 * one subscribes.
 */
import { principalIn } from '../../../platform/settings/credentials.js';
import type { LogFunction } from '../../../base/core.js';
import type { ErrorFacts } from '../../../base/error-facts.js';
import { MeteError } from '../../../base/errors.js';
import { frameworkUser } from '../../../base/own-user.js';
import { CLIENT_CAPABILITIES } from '../../../framework/driver/core/calls.js';
import { type Scheduler, SchedulerDriver } from '../../../framework/driver/shell/scheduler-driver.js';
import type { SchedulerDriverOptions } from '../../../framework/driver/shell/scheduler-options.js';
import { thrownText } from '../../../framework/modules/shell/stack-mapper.js';
import { requestOf } from '../../../framework/task/core/template.js';
import { rejectedError } from '../../../framework/task/shell/execute-errors.js';
import { LEASES_LABEL } from '../../../protocol/messages/scheduler.js';
import type { CallQueue } from '../call-queues.js';
import { EXECUTOR_NEEDS } from './role-executors.js';

export type Connection = Pick<SchedulerDriverOptions, 'masters' | 'tls' | 'credential'>;

export interface FrameworkEvents extends Omit<Scheduler, 'error' | 'log' | 'demandUnmet'> {
  /** It has lost its master, or has one again. The driver then asks for the status of each task. */
  connectionChanged(isConnected: boolean): void;
  /** All tasks have ended, without a status. */
  removed(reason: string): void;
  /** There will be no further framework. */
  failed(error: MeteError): void;
}

/** Limits of a stated demand. The other queues are stated when these are served. */
const MAX_REQUESTS = 100;
const MAX_CONSTRAINTS = 10;
const MAX_WARNED = 1000;

export function closed(cause?: unknown): MeteError {
  const reason = cause === undefined ? 'the connection was closed' : thrownText(cause);
  return new MeteError('UNAVAILABLE', { field: 'cluster', value: 'closed', reason, hint: 'connect again', cause });
}

/** The log of a client without a listener: the process gets each warning once. */
export function warnOnce(): LogFunction {
  const warned = new Set<string>();
  return (level, text, fields) => {
    if ((level !== 'warn' && level !== 'error') || warned.has(text)) return;
    if (warned.size === MAX_WARNED) warned.clear();
    warned.add(text);
    const reason = fields?.['reason'];
    process.emitWarning(reason === undefined ? text : `${text}: ${String(reason)}`, 'MeteWarning');
  };
}

export class RoleFramework {
  driver!: SchedulerDriver;
  /** The number of leases in the stated demand, in its order. */
  private stated = new Map<CallQueue, number>();
  private isStopped = false;
  /** A driver ignores a demand until it has started. */
  private hasRegistered = false;

  constructor(
    private readonly role: string,
    private readonly connection: Connection,
    private readonly events: FrameworkEvents,
    private readonly log: LogFunction = warnOnce(),
  ) {}

  /** Resolves when the master has accepted the framework. */
  start(): Promise<void> {
    const { role, connection, events, log } = this;
    const principal = principalIn(connection.credential);
    const frameworkInfo = {
      ...frameworkUser(),
      name: `${process.title} ${process.pid}`,
      roles: [role],
      capabilities: CLIENT_CAPABILITIES,
      labels: [{ key: LEASES_LABEL, value: 'true' }],
      ...(principal === undefined ? {} : { principal }),
    };
    return new Promise((done, fail) => {
      /** It has lost its connection, so the master may have removed it. */
      let isReturning = false;
      let facts: ErrorFacts = {};
      const scheduler: Scheduler = {
        ...events,
        registered: () => {
          this.hasRegistered = true;
          done();
        },
        disconnected: () => {
          isReturning = true;
          events.connectionChanged(false);
        },
        reregistered: () => {
          isReturning = false;
          events.connectionChanged(true);
        },
        error: (_driver, _message, given) => {
          facts = given;
        },
        demandUnmet: (_driver, requests) => requests.forEach(({ request, message }) => this.unmet(request, message)),
        log,
      };
      const driver = (this.driver = new SchedulerDriver(scheduler, { ...connection, demand: [], frameworkInfo }));
      this.stated = new Map();
      this.hasRegistered = false;
      const ended = async ({ error: reason }: { readonly error: string | null }): Promise<void> => {
        if (reason === null || this.isStopped) throw closed();
        const error = rejectedError(role, { message: reason, facts }, 'role');
        if (facts.isRevoked === true) throw error;
        if (!isReturning && !this.refusePriority(error)) throw error;
        const next = this.start();
        events.removed(reason);
        await next;
      };
      driver
        .run()
        .then(ended)
        .catch((thrown: unknown) => {
          const error = thrown instanceof MeteError ? thrown : closed(thrown);
          events.failed(error);
          fail(error);
        });
    });
  }

  /** A forbidden priority ends the subscription. Rejects the calls that have it; returns whether there are any. */
  private refusePriority(error: MeteError): boolean {
    const { priority } = error.facts;
    if (priority === undefined) return false;

    const refused = [...this.stated.keys()].filter(({ template }) => template.priority === priority);
    for (const queue of refused) queue.rejectAll(() => error);
    return refused.length > 0;
  }

  get hasDemand(): boolean {
    return this.stated.size > 0;
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    this.driver.stop();
    await this.driver.join().catch(() => undefined);
  }

  private unmet(index: number, message: string): void {
    const queue = [...this.stated.keys()][index];
    if (queue !== undefined) queue.isUnmet = true;
    this.warn(`no agent can run a call, so it waits: it ${message}`);
  }

  warn(text: string): void {
    this.log('warn', text);
  }

  /** States what the queues want, unless the master has about that demand. `isStale`: it has used some for offers. */
  state(queues: readonly CallQueue[], nowMs: number, isStale: boolean): void {
    if (!this.hasRegistered) return;
    const wanted = new Map<CallQueue, number>();
    const constraints = new Set<string>();
    for (const queue of queues) {
      const count = queue.wanted(nowMs);
      if (count === 0) continue;
      const key = JSON.stringify(queue.template.constraints ?? {});
      if (constraints.size < MAX_CONSTRAINTS) constraints.add(key);
      if (constraints.has(key) && wanted.set(queue, count).size === MAX_REQUESTS) break;
    }
    const isAbout = ([queue, count]: [CallQueue, number]): boolean => {
      const stated = this.stated.get(queue) ?? 0;
      return count <= stated && stated <= 2 * count;
    };
    if (this.isStopped || (!isStale && wanted.size === this.stated.size && [...wanted].every(isAbout))) return;
    this.stated = wanted;
    // The first lease on an agent also needs room for the executor.
    const demand = [...wanted].map(([{ template }, count]) => ({ ...requestOf(template, EXECUTOR_NEEDS)!, count }));
    this.driver.reviveOffers({ demand });
  }
}
