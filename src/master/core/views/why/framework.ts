/**
 * Explains why a framework waits for offers: a summary sentence, the number of agents ruled out for each reason, and
 * the agents that come closest to fitting its task.
 */
import { timeBetween } from '../../../../base/duration.js';
import type { ExplanationJson, ReasonJson, ResourceMap } from '../../../../protocol/master-responses.js';
import { type Quantities, quantitiesFromRecord, quantitiesToRecord } from '../../../../resources/quantities.js';
import { missesPings } from '../../agents/pings.js';
import { forecastWait } from '../../forecast/index.js';
import { isBusy } from '../../flow/has-work.js';
import { isConfined } from '../../frameworks/confinement.js';
import { isPreempting, preemptionReasons } from '../../preemption/views.js';
import type { Framework, MasterState } from '../../state.js';
import { demandFields } from '../demand.js';
import { seconds } from '../json.js';
import type { Visibility } from '../visibility.js';
import { declinersText } from './decliners.js';
import { demandMet, isOnlyRequest, statedNeed } from './demand.js';
import { homeOf } from './home.js';
import { mainObstacle, type NearAgent, type Obstacle, ObstacleCount } from './obstacles.js';
import {
  amountText,
  bareAmountText,
  cutName,
  declinedText,
  nameOf,
  namesText,
  obstacleText,
  shortText,
  type TextContext,
} from './text.js';
import { heldText, pacingOf, skipReasons } from './pacing.js';
import { decliningText, failingText } from './past.js';
import { planOf, untimedPlanOf } from './plan.js';
import { shownJobOf, queueReasons } from './queue.js';
import { forecastJson } from './when.js';

export interface WhyContext {
  readonly state: MasterState;
  readonly nowMs: number;
  readonly visibility: Visibility;
  /** The request to explain: its id, or a hash if it has no id (`labelOf`). By default, a waiting request is picked. */
  readonly request?: string | undefined;
  /** Restricts the explanation to this role of the framework. If it is absent, all its roles are covered. */
  readonly requestRole?: string | undefined;
}

/** An offer or subscription is described as "just now" until it reaches this age. */
const JUST_NOW_MS = 2_000;

/** The generic reasons that `mete why` omits if the scheduler gives a more precise reason why a job waits. */
const QUEUE_OBSTACLES: ReadonlySet<string> = new Set(['next', 'planned', 'limit']);

/** Explains why a framework waits in the given roles. The generator yields regularly, so that the caller can pause. */
export function* explainFramework(
  context: WhyContext,
  framework: Framework,
  roles: readonly string[] = [...framework.roles],
): Generator<'', ExplanationJson> {
  const { state, nowMs, visibility } = context;
  const about = { id: framework.id, name: framework.info.name };
  const lastOffer = framework.lastOfferMs === null ? {} : { last_offer_time: seconds(framework.lastOfferMs) };
  const { queue } = state.allocator;
  const job = roles.some((role) => queue.has({ frameworkId: framework.id, role })) ? context.request : undefined;
  const name = job === undefined ? `Framework ${nameOf(framework)}` : `Job ${shownJobOf(job)}`;
  const waiting = roles.filter((role) => !framework.suppressedRoles.has(role));
  const standstill = standstillOf(state, framework, roles) ?? demandMet(state, framework, waiting, nowMs, job);
  if (standstill !== null) {
    const [reason, text] = standstill;
    const summary = `${name} ${text}.`;
    const demand = demandFields(state, framework, job);
    const reasons = [{ reason, text }, ...(reason === 'paused' ? [] : missingTasks(state)), ...silentAgents(state)];
    return { summary, framework: about, ...lastOffer, ...demand, reasons, agents: [] };
  }
  const stated = statedNeed(state, framework, waiting, context.request);
  const need = stated === null ? needOf(framework, waiting) : stated.need;
  const named = stated?.named ?? null;
  const home = homeOf(state, named);
  if (home?.absence != null) {
    const demand = demandFields(state, framework, context.request);
    return {
      summary: `${name} ${home.absence.text}.`,
      framework: about,
      ...demand,
      reasons: [home.absence],
      agents: [],
    };
  }

  const measure = need ?? state.counters.total.nonRevocable;
  const count = new ObstacleCount(state, framework, measure, need !== null, isConfined(framework.info, named));
  const refusedUntil = new Map<string, number>();
  for (const verdicts of state.allocator.explainWaiting(framework.id, nowMs, waiting, job)) {
    count.add(home === null ? verdicts : verdicts.filter(({ agentId }) => agentId === home.id));
    for (const { agentId, untilMs } of verdicts) if (untilMs !== null) refusedUntil.set(agentId, untilMs);
    yield '';
  }
  if (home === null) {
    count.addMissing('unreachable', state.unreachableAgents.size);
    count.addMissing('awaited', state.recoveredAgents.size);
  }
  const obstacles = count.obstacles();
  const total = obstacles.reduce((sum, { agents }) => sum + agents, 0);
  const isVisible = (other: Framework): boolean => visibility === null || visibility.framework(other);
  const basics = { total, nowMs, isVisible, isJob: job !== undefined, home: home?.host };
  const isAnyFree = obstacles.some(({ reason }) => reason === 'next' || reason === 'offered');
  const decliners = isAnyFree ? declinersText(state, framework, waiting, basics) : null;
  const pacing = obstacles.some(({ reason }) => reason === 'next') ? pacingOf(state, framework, waiting) : null;
  const texts = { ...basics, decliners, pacing: pacing?.cause };
  const isLacking = need !== null && total > 0;
  const impossible = stated?.impossible ?? null;
  // A gang with `near: rack` needs agents that share one value of the attribute `rack`. If that cannot be met, prefer
  // the text in `impossible`, which names the attribute. The usual text would say that constraints exclude the agents
  // without a `rack`, although the user set no constraint.
  const ofNear = named?.near === undefined ? null : impossible;
  const isFeasible = stated !== null && impossible === null;
  const barrier = isLacking ? barred(need, count, isFeasible, texts) : null;
  const lacking = isLacking
    ? (ofNear ?? barrier ?? impossible ?? (home === null ? shortage(need, count) : null))
    : null;
  const queued = job === undefined ? null : queueReasons(context, framework, waiting, job);
  const cause = impossible === null ? (queued?.cause ?? null) : null;
  const own = job === undefined || lacking !== null ? lacking : 'waits:';
  // If the framework may use some agents, do not blame its constraints in the summary. For example, if constraints
  // exclude 98 agents and the other 2 are full, the summary should name the 2 full agents.
  const causes = count.mostTotal.size > 0 && own !== null ? obstacles.filter(isNoConstraint) : obstacles;
  const summary = cause === null ? summaryOf(framework, causes, own, texts) : `waits: ${cause}`;
  const isContended = obstacles.some(({ reason }) => reason === 'used' || reason === 'offered');
  // If the job scheduler has given a specific cause, hide the generic reasons. They come from the code that makes
  // offers, which does not know the rules of the job queue.
  const shown = obstacles.filter(({ reason }) => cause === null || !QUEUE_OBSTACLES.has(reason));
  const reasons = [...(queued?.reasons ?? []), ...shown.map((obstacle) => reasonJson(obstacle, texts))];
  if (decliners !== null && !obstacles.some(({ reason }) => reason === 'next')) {
    reasons.push({ reason: 'declined', text: declinedText('free resources', decliners) });
  }
  if (home !== null) reasons.push({ reason: 'bound', text: `it can run only on its agent ${home.host}` });
  if (pacing !== null) reasons.push({ reason: 'paced', text: pacing.remedy });
  reasons.push(...skipReasons(framework, pacing === null ? pacingOf(state, framework, waiting) : null));
  const held = heldText(state, obstacles.find(({ reason }) => reason === 'offered')?.firstMs ?? nowMs, nowMs);
  if (held !== null) reasons.push({ reason: 'held', text: held });
  if (isContended) reasons.push(...fairness(context, framework, waiting));
  reasons.push(...preemptionReasons(state, framework, waiting, nowMs, named), ...silentAgents(state));
  // Do not report failed tasks when explaining a job: the framework's failed tasks may belong to other jobs.
  const failing = job === undefined ? failingText(framework) : null;
  if (failing !== null) reasons.push({ reason: 'failing', text: failing });
  const isPassedOn = state.flow.passesOn && (stated !== null || isBusy(framework.offerHistory, nowMs));
  const delay = decliners === null || isPassedOn ? null : 'each decline before it costs an allocation interval';
  const doubt =
    failing ?? decliningText(framework, count.nearest()) ?? (pacing === null ? delay : 'its offers are paced');
  const plan = impossible === null ? yield* planOf(context, framework, waiting) : null;
  const planned = plan ?? untimedPlanOf(context, framework, waiting);
  const isPlanned = plan !== null || planned?.promised === true;
  // A forecast predicts the framework's next task start, and that task may belong to any request. If the user asks
  // about a specific request, show the forecast only when no other request is waiting.
  const hasForecast =
    !isPlanned && cause === null && (named === null || isOnlyRequest(state, framework, waiting, named));
  const when = hasForecast
    ? yield* forecastOf(context, framework, waiting, obstacles, refusedUntil, doubt, decliners !== null)
    : {};
  const start = 'forecast' in when ? null : planned;
  const agents = count.nearest().flatMap((near) => {
    const row = agentJson(near, need !== null, nowMs);
    if (pacing !== null && near.reason === 'next') return [{ ...row, text: 'free, but its offers are paced' }];
    if (cause === null || near.reason !== 'next') return [row];
    const ofQueue = queued?.byAgent.get(near.agent.id);
    return ofQueue === undefined ? [] : [{ ...row, ...ofQueue }];
  });
  const suppressed = roles.filter((role) => framework.suppressedRoles.has(role));
  if (suppressed.length > 0) {
    reasons.push({ reason: 'suppressed', text: `it has suppressed offers in ${rolesText(suppressed)}` });
  }
  return {
    summary: `${name} ${summary}.`,
    framework: about,
    ...lastOffer,
    ...(need === null ? {} : { needs: quantitiesToRecord(need) }),
    ...demandFields(state, framework, named === null ? undefined : context.request),
    ...(start === null ? when : { plan: start }),
    reasons,
    agents,
  };
}

function isNoConstraint({ reason }: Obstacle): boolean {
  return reason !== 'constraints' && reason !== 'unconfined';
}

/**
 * Forecasts when the framework's next task will start. Returns `{}` if there is no forecast, for example because the
 * framework has an unanswered offer. `doubt` is a reason to distrust any estimate, such as tasks that keep failing; if
 * it is set, it is shown instead of a time.
 */
function* forecastOf(
  { state, nowMs }: WhyContext,
  framework: Framework,
  roles: readonly string[],
  obstacles: readonly Obstacle[],
  refusedUntil: ReadonlyMap<string, number>,
  doubt: string | null,
  hasDecliners: boolean,
): Generator<'', Pick<ExplanationJson, 'forecast'>> {
  if (obstacles.some(({ reason }) => reason === 'unanswered')) return {};
  // Skip the forecast if tasks are being preempted for this framework. The explanation already says when those tasks
  // will end.
  if (isPreempting(state, framework, roles)) return {};
  const forecast = yield* forecastWait(state, { framework, roles, nowMs, refusedUntil });
  // Do not say "never" after a failover: a suitable agent may still reregister.
  if (forecast?.type === 'never' && state.recoveredAgents.size > 0) return {};

  if (forecast === null) return {};

  // The forecast counts resources as free even while they are offered to other frameworks. If those frameworks are slow
  // to answer, do not predict an immediate start.
  const isHeld = obstacles.some(
    ({ reason, firstMs }) => reason === 'offered' && nowMs - (firstMs ?? nowMs) > JUST_NOW_MS,
  );
  const isUpToOthers = (hasDecliners || isHeld) && forecast.type === 'interval' && forecast.toMs <= JUST_NOW_MS;
  const delay = isUpToOthers ? 'it depends on how soon other frameworks decline' : null;
  return { forecast: forecastJson(forecast, nowMs, doubt ?? delay) };
}

/**
 * Builds the summary sentence, without the framework's name. `need` is a text about what the task lacks, such as
 * `needs 64 cpus:`; if it ends in a colon, the main obstacle is appended. Unanswered offers are named before any other
 * obstacle.
 */
function summaryOf(
  { lastOfferMs, reregisteredMs }: Framework,
  obstacles: readonly Obstacle[],
  need: string | null,
  texts: TextContext,
): string {
  const { nowMs } = texts;
  // A paced (rate-limited) framework gets a steady trickle of offers, so a few are nearly always in flight. Do not
  // report those offers as unanswered.
  const isOnItsWay = ({ reason, firstMs }: Obstacle): boolean =>
    reason === 'unanswered' && nowMs - (firstMs ?? 0) < JUST_NOW_MS;
  const top = mainObstacle(texts.pacing === undefined ? obstacles : obstacles.filter((one) => !isOnItsWay(one)));
  if (top?.reason === 'unanswered' && !texts.isJob) return obstacleText(top, texts).replace(/^it /, '');
  const why = top === undefined ? 'no agent is registered' : obstacleText(top, texts);
  if (need !== null) return need.endsWith(':') ? `${need} ${why}` : need;
  const sinceMs = lastOfferMs ?? reregisteredMs;
  const age = timeBetween(sinceMs, nowMs);
  const isNew = nowMs - sinceMs < JUST_NOW_MS;
  if (lastOfferMs !== null) return `${isNew ? 'got its latest offer just now' : `has had no offer for ${age}`}: ${why}`;
  return `${isNew ? 'has just subscribed' : `has had no offer since it subscribed ${age} ago`}: ${why}`;
}

/**
 * Explains why the framework would get no offers even if resources were free, for example because it is disconnected.
 * Returns null if it can get offers.
 */
function standstillOf(
  state: MasterState,
  framework: Framework,
  roles: readonly string[],
): [reason: string, text: string] | null {
  if (state.completedFrameworks.has(framework.id)) return ['completed', 'is completed and gets no more offers'];
  if (framework.recovered) return ['not-subscribed', 'has not reregistered since the failover; its tasks keep running'];
  if (framework.link === null) return ['disconnected', 'is disconnected; it gets offers when it subscribes again'];
  if (!framework.active) return ['inactive', 'has not responded to its offers; it gets offers after its next call'];
  if (roles.length === 0) return ['not-subscribed', 'is not subscribed to any role'];
  if (roles.every((role) => framework.suppressedRoles.has(role))) {
    return ['suppressed', `has suppressed offers in ${rolesText(roles)}; it gets offers when it revives them`];
  }
  if (!state.allocator.isPaused) return null;
  const missing = `${state.recoveredAgents.size} agent${state.recoveredAgents.size === 1 ? ' has' : 's have'}`;
  return ['paused', `waits because offers are paused after the failover: ${missing} not reregistered yet`];
}

/** After a failover, returns a note that task lists are incomplete until all agents have reregistered. */
function missingTasks({ recoveredAgents: { size } }: MasterState): ReasonJson[] {
  if (size === 0) return [];
  const [agents, where] = size === 1 ? ['1 agent has', 'it'] : [`${size} agents have`, 'them'];
  const text = `${agents} not reregistered since the failover; tasks on ${where} keep running, but are not listed yet`;
  return [{ reason: 'awaited', agents: size, text }];
}

function silentAgents({ agents }: MasterState): ReasonJson[] {
  const hosts = [...agents.values()].filter(missesPings).map(({ info }) => info.hostname);
  if (hosts.length === 0) return [];
  const text = `no answer to pings from ${namesText(hosts)}; tasks there may neither start nor end`;
  return [{ reason: 'silent', agents: hosts.length, text }];
}

function rolesText(roles: readonly string[]): string {
  return `role${roles.length === 1 ? '' : 's'} ${namesText(roles)}`;
}

/**
 * The minimum offer size that the framework has configured (`minAllocatableResources`). Null unless the framework waits
 * in exactly one role, and has exactly one minimum for that role.
 */
function needOf({ info }: Framework, [role, ...others]: readonly string[]): Quantities | null {
  const alternatives = role === undefined ? [] : (info.offerFilters?.[role]?.minAllocatableResources ?? []);
  if (others.length > 0 || alternatives.length !== 1) return null;
  const need = quantitiesFromRecord(alternatives[0]!.quantities);
  return need.size === 0 ? null : need;
}

/**
 * Describes a resource of which no single agent has enough for the task; null if there is none. Returns the first text
 * that applies:
 * - All agents are too small: `needs 64 cpus; the largest agent has 32`.
 * - None of the resource is free: `needs 64 cpus:`, to which the caller appends the reason.
 * - Too little is free: `needs 64 cpus; the largest free agent has 16`.
 */
function shortage(need: Quantities, { mostFree, mostTotal }: ObstacleCount): string | null {
  for (const most of [mostTotal, mostFree]) {
    const missing = [...need].find(([name, milli]) => milli > (most.get(name) ?? 0));
    if (missing === undefined) continue;
    const [name, milli] = missing;
    const found = most.get(name) ?? 0;
    if (most === mostFree && found === 0) return `needs ${amountText(name, milli)}:`;
    const where = most === mostTotal ? 'the largest agent has' : 'the largest free agent has';
    return `needs ${amountText(name, milli)}; ${where} ${bareAmountText(name, found)}`;
  }
  return null;
}

/**
 * Explains the case that some agents are large enough for the task, but the framework may use none of them:
 * `needs 2 gpus: it lacks the capability …`. Returns null in all other cases.
 */
function barred(need: Quantities, count: ObstacleCount, isFeasible: boolean, texts: TextContext): string | null {
  const missing = [...need].find(([name, milli]) => milli > (count.mostTotal.get(name) ?? 0));
  const barriers = [...count.barriers];
  // `isFeasible` means that some agent is large enough and meets the constraints. Something else must rule out that
  // agent, so prefer a reason other than the constraints.
  const barrier = (isFeasible ? barriers.find(isNoConstraint) : undefined) ?? barriers[0];
  if (missing === undefined || barrier === undefined) return null;
  return `needs ${amountText(...missing)}: ${obstacleText(barrier, texts)}`;
}

/**
 * Describes the roles and frameworks that get free resources first, because of a higher priority or a smaller share.
 */
function fairness({ state, visibility }: WhyContext, framework: Framework, [role]: readonly string[]): ReasonJson[] {
  // The master keeps running while an explanation is computed, so the framework may have left the role by now.
  if (role === undefined || !state.frameworks.has(framework.id) || !framework.roles.has(role)) return [];
  const { roles, frameworks } = state.allocator.precedence(framework.id, role);
  const reasons: ReasonJson[] = [];
  if (roles.length > 0) {
    const names = roles.map((one) => one.role).filter((name) => visibility === null || visibility.role(name));
    const [who, verb] = roles.length === 1 ? ['role', 'comes'] : ['roles', 'come'];
    const first = `${roles.length} ${who} with a smaller share ${verb} first`;
    const text = names.length === 0 ? first : `${first}: ${namesText(names)}`;
    reasons.push({ reason: 'fair-share', text });
  }
  const higher = frameworks.filter(({ hasPriority }) => hasPriority).length;
  for (const [count, reason, what] of [
    [higher, 'priority', 'a higher priority'],
    [frameworks.length - higher, 'fair-share', 'a smaller share'],
  ] as const) {
    if (count === 0) continue;
    const [who, verb] = count === 1 ? ['framework', 'comes'] : ['frameworks', 'come'];
    reasons.push({ reason, text: `${count} ${who} of role ${cutName(role)} with ${what} ${verb} first` });
  }
  return reasons;
}

function reasonJson(obstacle: Obstacle, texts: TextContext): ReasonJson {
  const { reason, agents, role, capability, firstMs, lastMs } = obstacle;
  return {
    reason,
    agents,
    text: obstacleText(obstacle, texts),
    ...(role === null ? {} : { role }),
    ...(capability === null ? {} : { capability }),
    ...(reason === 'refused' && lastMs !== null ? { until: seconds(lastMs) } : {}),
    ...(reason !== 'refused' && firstMs !== null ? { since: seconds(firstMs) } : {}),
  };
}

/** Converts amounts for JSON output, with cpus, mem and disk listed first. */
function amountsOf(quantities: Quantities): ResourceMap {
  const names = new Set(['cpus', 'mem', 'disk', ...quantities.keys()]);
  return quantitiesToRecord(
    new Map(
      [...names].flatMap((name) => {
        const milli = quantities.get(name);
        return milli === undefined ? [] : [[name, milli] as const];
      }),
    ),
  );
}

function agentJson(near: NearAgent, hasNeed: boolean, nowMs: number): ExplanationJson['agents'][number] {
  const { agent, verdict, reason } = near;
  return {
    id: agent.id,
    hostname: agent.info.hostname,
    free: amountsOf(verdict.free.scalarQuantities()),
    reason,
    text: shortText(near, hasNeed, nowMs),
  };
}
