/** Admits calls to their controller after the checks that span all principals: names, the budget, and takeovers. */
import type { RegistrySpace } from '../../platform/storage/registrar.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { type ControllerEffect, expectedVersion, isDryRun, type JobCall, namesOf, specsOf } from '../core/events.js';
import type { ControllerState } from '../core/state.js';
import { planTakeover } from '../core/takeover.js';
import { budgetExcess, bytesOfSpecs, DEFAULT_JOB_BUDGET, type Excess, type JobBudget } from './budget.js';
import type { Controller } from './controller-links.js';
import { createPartSharer } from './equal-parts.js';
import { evictableJobs } from './evict-ended.js';
import type { FoundJob } from './found-job.js';
import { caseConflict, hasAddresses, nameConflict } from './names.js';
import type { Submitter } from './policy.js';
import { type JobCallback, WaitingCalls } from './waiting-calls.js';
import type { Webhooks } from './webhooks.js';

/** The registry may have the change already. */
const STOPPED = 'This master has stopped before it could confirm the change; look at the job before you repeat it';

const NO_VOLUMES =
  'volume: this master would forget the job at its restart; an operator must start it without --registry memory';

interface AdmissionOptions {
  readonly webhooks: Webhooks;
  readonly budget?: JobBudget | undefined;
  readonly refusesVolumes?: boolean | undefined;
}

interface AllControllers {
  find(name: string): FoundJob | undefined;
  list(): FoundJob[];
  states(): ControllerState[];
  stateOf(principal: string | null): ControllerState | undefined;
  controllerOf(principal: string | null): Controller;
  moveJobs(jobs: readonly FoundJob[], to: Controller, credential: string | undefined): void;
  space(): RegistrySpace | undefined;
}

export class Admission {
  private readonly waiting = new WaitingCalls();
  private readonly shareParts = createPartSharer();
  private hasStopped = false;

  constructor(
    private readonly options: AdmissionOptions,
    private readonly controllers: AllControllers,
  ) {}

  /** Whether an unanswered call is about a job of this name. */
  isPending(name: string): boolean {
    return this.waiting.usesOf(name).some((use) => use.name === name);
  }

  answer({ request, status, message, applied }: Extract<ControllerEffect, { type: 'AnswerJobCall' }>): void {
    this.waiting.take(request)?.answer(status, message, applied);
  }

  stop(): void {
    this.hasStopped = true;
    for (const { answer } of this.waiting.takeAll()) answer(503, STOPPED);
  }

  /** See `JobControllers.call`. */
  call(
    { principal, credential }: Submitter,
    given: JobCall,
    answer: JobCallback,
    takenOver: readonly FoundJob[] = [],
    retry?: () => void,
  ): void {
    if (this.hasStopped) return answer(503, STOPPED);

    const names = namesOf(given);
    const specs = specsOf(given);
    for (const { notify } of specs) {
      const refusal = notify === undefined ? null : this.options.webhooks.refusal(notify.url);
      if (refusal !== null) return answer(403, `notify: ${refusal}`);
    }

    if (this.options.refusesVolumes === true && specs.some(({ volume }) => volume !== undefined)) {
      return answer(409, NO_VOLUMES);
    }

    const conflict = this.raceOf(principal, names, specs);
    if (conflict !== null) return answer(409, conflict);
    for (const spec of specs) {
      const owner = takenOver.find(({ job }) => job.stored.spec.name === spec.name)?.state ?? { principal };
      const taken = nameConflict(this.controllers, owner.principal, spec, expectedVersion(given, spec.name));
      if (taken !== null) return answer(409, taken);
    }

    const bytes = bytesOfSpecs(specs);
    const excess = this.excessOf(principal, given, bytes);
    if (excess !== null) {
      // While a job is being written, both the registry and its call count it. That alone may cause the excess.
      const unansweredBytes = excess.isOwn ? this.waiting.bytesOf(principal) : this.waiting.bytes;
      if (retry !== undefined && excess.bytes > 0 && excess.bytes <= unansweredBytes) return this.waiting.defer(retry);

      const owners = this.controllers.states().filter((state) => !excess.isOwn || state.principal === principal);
      const evicted = evictableJobs(owners, given, excess.bytes);
      if (evicted.length === 0 || retry === undefined) return answer(409, excess.message);
      if (!isDryRun(given)) return this.evict(evicted, (isDone) => (isDone ? retry() : answer(409, excess.message)));
    }

    const controller = this.controllers.controllerOf(principal);
    if (takenOver.length > 0) {
      const plans = planTakeover(controller.state, takenOver, given);
      if ('status' in plans) return answer(plans.status, plans.message);
      if (isDryRun(given)) return answer(200, '', plans);
      this.controllers.moveJobs(takenOver, controller, credential);
    }

    const request = this.waiting.add({ principal, names, bytes, answer });
    const call = this.withOwnVersions(controller, this.shareParts(given));
    controller.push({ type: 'JobCalled', at: controller.now(), request, call, credential });
  }

  /** Calls `done` when the removals are stored; with false if none has succeeded. */
  private evict(jobs: readonly FoundJob[], done: (isDone: boolean) => void): void {
    const statuses: number[] = [];
    for (const { state, job } of jobs) {
      this.call(
        { principal: state.principal },
        { type: 'REMOVE', name: job.stored.spec.name, makesRoom: true },
        (status) => {
          // 404: another submission has evicted it. 503: the retry reports that the master has stopped.
          if (statuses.push(status) === jobs.length) done(statuses.some((one) => [200, 404, 503].includes(one)));
        },
      );
    }
  }

  /** Why the registry has no room for a call; null if it has. A repeated submission needs none. */
  private excessOf(principal: string | null, call: JobCall, bytes: number): Excess | null {
    const space = this.controllers.space();
    const isRepeated = call.type === 'CREATE' && this.controllers.stateOf(principal)?.byKey.has(call.key ?? '');
    if (bytes === 0 || space === undefined || isRepeated === true) return null;

    return budgetExcess(this.options.budget ?? DEFAULT_JOB_BUDGET, space, {
      principal,
      bytes: this.waiting.bytes + bytes,
      ownBytes: this.waiting.bytesOf(principal) + bytes,
      addsJobs: specsOf(call).some(({ name }) => this.controllers.find(name) === undefined),
    });
  }

  /** A name belongs to one principal and has one spelling, also while its job is being added, and within a call. */
  private raceOf(principal: string | null, names: readonly string[], specs: readonly JobSpec[]): string | null {
    const services = new Set(specs.filter(hasAddresses).map(({ name }) => name));
    const spellings = new Map<string, string>();

    for (const name of names) {
      const latest = this.waiting.usesOf(name).at(-1);
      const spelling = spellings.get(name.toLowerCase()) ?? latest?.name ?? name;
      if (spelling !== name && services.has(name)) return caseConflict(name, spelling);
      if (latest?.name === name && latest.call.principal !== principal) {
        return `another principal is changing job ${name}; use a different name`;
      }
      if (services.has(name)) spellings.set(name.toLowerCase(), name);
    }
    return null;
  }

  /** The version of another principal's job was compared already; for this controller the job is new. */
  private withOwnVersions({ state }: Controller, call: JobCall): JobCall {
    const isForeign = (name: string): boolean => !state.jobs.has(name) && this.controllers.find(name) !== undefined;
    if (call.type === 'APPLY') return isForeign(call.spec.name) ? { ...call, version: 0 } : call;
    if (call.type !== 'APPLY_ALL') return call;
    const own = Object.entries(call.versions ?? {}).filter(([name]) => !isForeign(name));
    return { ...call, versions: Object.fromEntries(own) };
  }
}
