/**
 * The jobs as one client may see and change them (docs/operate/authorization.md). Routes get a session and never the
 * job service, so they cannot omit a check; a new kind of call does not compile without a rule in `callRefusal`.
 */
import { aclDenial, type Rejection } from '../../base/error-facts.js';
import { checkJob } from '../core/check-job.js';
import { type Change, isSubmission, type JobCall, namesOf, specsOf, type Submission } from '../core/events.js';
import { isNumberName } from '../core/numbers.js';
import { countOf } from '../core/policies.js';
import { roleOf } from '../core/state.js';
import { previousOf } from '../core/versions.js';
import { viewJob } from '../core/view.js';
import { isUnrestricted, ruleText } from '../../authorizer/authorizer.js';
import { mayViewPart } from '../../authorizer/viewing.js';
import type { Authorizer } from '../../platform/http/access.js';
import type { JobRecordsJson } from '../../protocol/job-records.js';
import type { AppliedJob, JobView } from '../../protocol/job-responses.js';
import { withChanges } from '../../protocol/live-fields.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { ListedJob } from './archive.js';
import type { KeyQuery } from './archive-keys.js';
import type { FoundJob } from './found-job.js';
import type { JobControllers } from './job-controllers.js';
import { findVanishedJobs } from './vanished-jobs.js';
import type { JobCallback } from './waiting-calls.js';
import { type JobFacts, type JobFilter, matches } from './job-filter.js';
import { factsOf } from './job-record.js';
import { ownerConflict } from './names.js';
import { deletePastJob, findPastJobs, type PastJob } from './past-jobs.js';
import type { JobPolicy, Submitter } from './policy.js';
import { withTaskOrigins } from './task-origins.js';

/** Calls that end running instances in order to start others. */
const REPLACING: readonly Change['type'][] = ['RESTART', 'ROLLBACK', 'REQUEUE'];

function ownerOf({ job }: FoundJob): string | null {
  return job.stored.principal ?? null;
}

export class JobSession {
  private readonly policy: JobPolicy;
  private readonly viewsAll: boolean;

  constructor(
    private readonly jobs: JobControllers,
    private readonly authorizer: Authorizer | null,
    readonly client: Submitter,
  ) {
    this.policy = jobs.policy;
    this.viewsAll = authorizer === null || isUnrestricted(authorizer, client.principal);
  }

  /** A submission with the users that its jobs run as. A job that a file leaves as it is keeps its former user. */
  withOwnUser(call: Submission): Submission {
    const own = (spec: JobSpec): JobSpec => this.policy.withOwnUser(this.client, spec);
    if (call.type !== 'APPLY_ALL') return { ...call, spec: own(call.spec) };

    const specs = call.specs.map(own);
    const added = specs.filter((spec, at) => spec !== call.specs[at]).map(({ name }) => name);
    return added.length === 0 ? call : { ...call, specs, withoutUser: [...(call.withoutUser ?? []), ...added] };
  }

  /** The jobs that the client may view. */
  list(): FoundJob[] {
    const all = this.jobs.list();
    return this.viewsAll ? all : all.filter((found) => this.mayView(factsOf(found)));
  }

  /** The jobs of the client and its teams that a restored backup lacks, although agents have their tasks or volumes. */
  missingNames(): string[] {
    return this.jobs.missingNames(({ principal, role }) => {
      return this.viewsAll || principal === this.client.principal || this.mayManage(role) || this.mayRead(role);
    });
  }

  /** Each job that matches a filter, and null for each other. The caller may pause: removed jobs then do not match. */
  *matching(filter: JobFilter): Generator<readonly [FoundJob, JobFacts] | null> {
    const numbered = [...new Set(filter.numbers)].map((number) => this.jobs.findByNumber(number));
    const isIndexed = numbered.length > 0 && !numbered.includes(undefined);

    for (const found of isIndexed ? (numbered as FoundJob[]) : this.jobs.list()) {
      const { state, job } = found;
      const facts = factsOf(found);
      const isListed = state.jobs.get(job.stored.spec.name) === job && matches(filter, facts) && this.mayView(facts);
      yield isListed ? [found, facts] : null;
    }
  }

  /** Those of the archive that match a filter. */
  async archived(filter: JobFilter): Promise<ListedJob[]> {
    this.jobs.archiveRemoved();
    const found = (await this.jobs.archive?.find(filter)) ?? [];
    return found.filter(({ facts }) => this.mayView(facts));
  }

  /** The latest job of the archive with this key that the client may view. Rejects with MeteError UNAVAILABLE. */
  async findPast(key: string, by: KeyQuery['by'] = 'id'): Promise<PastJob | undefined> {
    // After a restore, the latest job with this name may be one that only its agents have.
    if (this.missingNames().includes(key)) return undefined;

    const found = await findPastJobs(this.jobs, { by, keys: [key], accepts: (facts) => this.mayView(facts) });
    if (found.has(key) || by !== 'id' || !isNumberName(key)) return found.get(key);

    return (await this.vanished([Number(key)]))[0];
  }

  /** Nothing is known of these jobs, so each client may view them. */
  vanished(numbers: readonly number[]): Promise<PastJob[]> {
    return findVanishedJobs(this.jobs, numbers);
  }

  get skippedNumbers(): JobRecordsJson['skipped'] {
    return this.jobs.restore?.skipped;
  }

  /** The same among the client's own jobs, by these names or numbers. */
  findOwnPast(wanted: readonly string[]): Promise<Map<string, PastJob>> {
    const missing = new Set(wanted.length === 0 ? [] : this.missingNames());
    const keys = wanted.filter((key) => !missing.has(key));
    return findPastJobs(this.jobs, { by: 'id', keys, accepts: ({ principal }) => principal === this.client.principal });
  }

  /** As `call`, for a job of the archive. It can only be deleted; a stop leaves the result of a job that has ended. */
  async callPast(
    { type }: Change,
    job: PastJob,
    answer: JobCallback,
    deny: (refusal: Rejection) => void,
  ): Promise<void> {
    const refusal = this.changeRefusal(job.name, job.facts);
    if (refusal !== null) return deny(refusal);

    if (type === 'REMOVE') await deletePastJob(this.jobs, job);
    if (type === 'REMOVE' || type === 'STOP') answer(200, '');
    else answer(400, `job ${job.name} has ended, and the history keeps only its result; submit it again`);
  }

  /** The name of the job with this name, or else with this number; the text itself if there is none. */
  nameOf(text: string): string {
    const found = this.lookUp(text);
    return found !== undefined && this.mayView(factsOf(found)) ? found.job.stored.spec.name : text;
  }

  /** Undefined if there is no such job, or if the client may not view it. */
  find(name: string): FoundJob | undefined {
    const found = this.jobs.find(name);
    return found !== undefined && this.mayView(factsOf(found)) ? found : undefined;
  }

  view(found: FoundJob, limit: number, indices?: readonly number[]): JobView {
    const view = viewJob(found.state, found.job, limit, indices);
    return withTaskOrigins(view, found, this.jobs);
  }

  /** Whether a job with this name or number exists that the client may not view. */
  isHidden(text: string): boolean {
    const found = this.lookUp(text);
    return found !== undefined && !this.mayView(factsOf(found));
  }

  /** Whether the client may read variables, files and the webhook, which may contain secrets. */
  mayReadSecrets(found: FoundJob): boolean {
    return ownerOf(found) === this.client.principal || this.startRefusal(found, found.job.stored.spec) === null;
  }

  /** Whether the client sees the tasks of a job, and their history. */
  mayViewTasks({ principal, role, user }: JobFacts): boolean {
    const { authorizer, client } = this;
    if (authorizer === null || (principal !== null && principal === client.principal)) return true;
    return this.mayRead(role) || mayViewPart(authorizer, client.principal, 'VIEW_TASK', { runsJobs: true, user });
  }

  /** Whether the client may destroy the volumes of a job and release their disk. Their maker's ACLs apply. */
  mayDeleteVolumes(found: FoundJob): boolean {
    const approves = (action: 'DESTROY_VOLUME' | 'UNRESERVE_RESOURCES', maker: string): boolean =>
      this.policy.permits(this.client, { action, object: maker, roles: [roleOf(found.job)] });
    const { volumes = [] } = found.job.stored;
    if (volumes.length === 0) return approves('DESTROY_VOLUME', ownerOf(found) ?? '');

    return volumes.every(({ resource, reserved }) => {
      const maker = resource.disk?.persistence?.principal ?? '';
      return approves('DESTROY_VOLUME', maker) && (!reserved || approves('UNRESERVE_RESOURCES', maker));
    });
  }

  /** Authorizes a call and makes it. Either `answer` or `deny` is called. */
  call(call: JobCall, answer: JobCallback, deny: (refusal: Rejection) => void): void {
    if (isSubmission(call)) {
      for (const spec of specsOf(call)) {
        const refusal = this.submissionRefusal(spec);
        if (refusal === null) continue;
        return deny(
          call.type === 'APPLY_ALL' ? { ...refusal, message: `job ${spec.name}: ${refusal.message}` } : refusal,
        );
      }
      const taken = new Set(namesOf(call).filter((name) => this.isOfOther(name)));
      const marked = (job: AppliedJob): AppliedJob => {
        if (!taken.has(job.name)) return job;
        const before = job.action === 'unchanged' ? (this.jobs.find(job.name)?.job.stored.spec ?? null) : job.before;
        return { ...job, action: job.action === 'create' ? 'create' : 'change', before, takes_over: true };
      };
      const answerMarked: JobCallback = (status, message, plans) => answer(status, message, plans?.map(marked));
      // A description always runs as the client that submits it. Other calls leave the identity of the job as it is.
      return this.jobs.call(this.client, call, answerMarked, this.takenOverBy(call), () =>
        this.call(call, answer, deny),
      );
    }
    const found = this.find(call.name);
    if (found === undefined) return answer(404, `there is no job ${call.name}; mete jobs lists them`);
    const started = startedSpec(call, found);
    const refusal =
      started === null ? this.stopRefusal(found) : this.startRefusal(found, started, raisedPriority(call, found));
    if (refusal !== null) return deny(refusal);
    if (asksForTakeover(call) && this.isOfOther(call.name)) {
      if (this.mayManage(roleOf(found.job))) return this.jobs.call(this.client, call, answer, [found]);

      const message = `The job ${call.name} belongs to another principal; taking it over needs the ACL manage_jobs`;
      return deny(aclDenial(message, 'manage_jobs', this.client.principal));
    }

    const principal = ownerOf(found);
    // A job whose owner's credential was revoked may run again once the owner calls with a valid one, which the job then
    // stores. So only calls that start work pass the credential on: stopping or deleting must not lift a revocation.
    const isSigned = principal === this.client.principal && started !== null;
    if (this.needsTakeover(call)) {
      const hint = 'take it over with mete apply, or with --take-over of mete restart or rollback';
      return answer(409, `${call.name} could not start again: ${found.job.refusal}; ${hint}`);
    }

    const made = call.type === 'ROLLBACK' && !isSigned ? { ...call, by: this.client.principal ?? '' } : call;
    this.jobs.call(isSigned ? this.client : { principal }, made, answer);
  }

  /** The jobs of other principals that a call takes over with their instances and volumes. */
  takenOverBy(call: JobCall): FoundJob[] {
    const names = asksForTakeover(call) ? namesOf(call) : specsOf(call).map(({ name }) => name);
    const existing = names.flatMap((name) => this.jobs.find(name) ?? []);
    return existing.filter((found) => ownerOf(found) !== this.client.principal && this.mayManage(roleOf(found.job)));
  }

  /** Whether a call conflicts with a job because that belongs to another principal, so that no retry helps. */
  meetsOtherOwner(call: JobCall): boolean {
    if (!isSubmission(call)) return this.needsTakeover(call);

    const others = specsOf(call).flatMap(({ name }) => (this.isOfOther(name) ? [this.jobs.find(name)!.job] : []));
    return others.some((job) => !this.mayManage(roleOf(job)) && ownerConflict(job) !== null);
  }

  /** Whether a call would end instances of another principal that may start no new ones. */
  private needsTakeover({ type, name }: Change): boolean {
    return REPLACING.includes(type) && this.isOfOther(name) && this.jobs.find(name)!.job.refusal !== '';
  }

  private mayManage(role: string): boolean {
    return this.authorizer?.approves(this.client.principal, 'MANAGE_JOBS', role) ?? false;
  }

  private mayRead(role: string): boolean {
    return this.authorizer?.approves(this.client.principal, 'READ_JOBS', role) ?? false;
  }

  private lookUp(text: string): FoundJob | undefined {
    const named = this.jobs.find(text);
    if (named !== undefined || !/^[1-9]\d{0,14}$/.test(text)) return named;
    return this.jobs.findByNumber(Number(text));
  }

  private isOfOther(name: string): boolean {
    const found = this.jobs.find(name);
    return found !== undefined && ownerOf(found) !== this.client.principal;
  }

  private submissionRefusal(spec: JobSpec): Rejection | null {
    const found = this.jobs.find(spec.name);
    // An agent with another default user may have registered since the last refresh.
    if (this.policy.refusal(this.client, spec) !== null) this.policy.refresh();
    const refusal = this.policy.refusal(this.client, spec);
    if (refusal !== null || found === undefined) return refusal;

    const taken = this.stopRefusal(found);
    return taken && { ...taken, message: `${taken.message}; use a different name` };
  }

  private stopRefusal(found: FoundJob): Rejection | null {
    return this.changeRefusal(found.job.stored.spec.name, factsOf(found));
  }

  /** Ending the work of another principal needs the permission to manage its role, or to tear down its frameworks. */
  private changeRefusal(name: string, { principal: owner, role }: JobFacts): Rejection | null {
    const { principal } = this.client;
    if (this.mayManage(role)) return null;
    if (owner === principal || (this.authorizer?.approves(principal, 'TEARDOWN_FRAMEWORK', owner ?? '') ?? true)) {
      return null;
    }
    const rule = ruleText(this.authorizer, 'ACL teardown_frameworks');
    const message = `The job ${name} belongs to another principal, whose jobs you may not change ${rule}`;
    return aclDenial(message, 'teardown_frameworks', principal);
  }

  /** Starting instances needs the permission to submit the same job. */
  private startRefusal(found: FoundJob, spec: JobSpec, newPriority?: number): Rejection | null {
    return this.stopRefusal(found) ?? this.policy.restartRefusal(this.client, spec, newPriority);
  }

  private mayView({ principal: owner, role, user }: JobFacts): boolean {
    const {
      authorizer,
      client: { principal },
    } = this;
    if (authorizer === null || (owner !== null && owner === principal) || this.mayManage(role)) return true;
    const isVisible = mayViewPart(authorizer, principal, 'VIEW_TASK', { runsJobs: true, user });
    return (isVisible && authorizer.approves(principal, 'VIEW_ROLE', role)) || this.mayRead(role);
  }
}

/** The caller must ask for it, since a description that another principal has written then runs with its permissions. */
function asksForTakeover(call: JobCall): boolean {
  return (call.type === 'RESTART' || call.type === 'ROLLBACK') && call.takesOver === true;
}

/** The priority to which a call raises a job; undefined if it does not. */
function raisedPriority(call: Change, { job }: FoundJob): number | undefined {
  const priority = call.type === 'ADJUST' ? (call.changes.priority ?? 0) : 0;
  return priority > (job.stored.spec.priority ?? 0) ? priority : undefined;
}

/** The description of which a call may start instances; null if it starts none. Throws MeteError if it is invalid. */
function startedSpec(call: Change, { job }: FoundJob): JobSpec | null {
  const { spec } = job.stored;
  switch (call.type) {
    case 'STOP':
    case 'CANCEL':
    case 'HOLD':
    case 'SIGNAL':
    case 'REMOVE':
      return null;
    case 'SCALE':
      return call.count <= countOf(spec) ? null : spec;
    case 'ADJUST':
      return checkJob(withChanges(spec, call.changes));
    case 'RESTART':
    case 'RETRY':
    case 'RELEASE':
    case 'USE_VOLUMES':
    case 'REQUEUE':
      return spec;
    case 'ROLLBACK': {
      const named = job.versions.find(({ revision }) => revision === call.revision);
      return (named ?? previousOf(job))?.spec ?? spec;
    }
  }
}
