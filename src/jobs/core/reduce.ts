/**
 * The core of the job controller: a scheduler that keeps the instances of jobs running (docs/run/services.md). The
 * leading master runs it.
 */
import { intoRows } from '../../protocol/codec/columns.js';
import type { FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import type { Notice } from '../../framework/driver/core/events.js';
import { reconcileKnown } from '../../framework/driver/core/reconciliation.js';
import { stepScheduler } from '../../framework/driver/core/reduce-scheduler.js';
import { agentsChanged } from './agent-changes.js';
import { handleCall } from './calls.js';
import { adoptFramework, reconcileTasks, schedulerFor } from './create.js';
import { hasDemandToState, restateDemand, stateDemand } from './demand.js';
import { expectDraining } from './drains.js';
import { handleEnds } from './ends.js';
import type { ControllerEffect, ControllerEffects, ControllerEvent } from './events.js';
import { endAvoidance, expireAvoided } from './failing-agents.js';
import { checkFollowers, hasFollowersToCheck } from './followers.js';
import { keepGangsTogether } from './gang.js';
import { killIfDue, warmTimerFired } from './health.js';
import { removeInstance } from './instances.js';
import { matchOffers } from './launch.js';
import { forgetJob, stopJob } from './lifecycle.js';
import { expireLostRun } from './lost-runs.js';
import { deliver, post, webhookPosted } from './notify.js';
import { awaitRoleCheck, checkPermissions, joinRoles, leaveRoles } from './permissions.js';
import { isBatch, isLost } from './policies.js';
import { hasChangesToStore, jobsStored, storeChanges } from './record.js';
import { adoptFindings } from './restore/adoption.js';
import { usableOffers } from './restore/early-offers.js';
import { followRollback } from './restore/rollback.js';
import { failUnstartable } from './restore/unstartable.js';
import { resumeSchedule, runIfDue } from './schedule.js';
import { failOpen } from './silent-tasks.js';
import { amend, type ControllerState, isOver, type Job, type LaunchedInstance } from './state.js';
import { awaitRetry, handleStatus, retryTimerFired } from './statuses.js';
import { announceLimit, sendLimit, withholdStaleLimit } from './time-limits.js';
import { type OwnTimer, TIMERS } from './timers.js';
import { continueUpdates, continueUpdateSoon } from './update.js';
import { awaitBegin, checkWaiting, unplacedTimerFired } from './waiting.js';

/** A framework that the master rejects subscribes again after this time. */
const REJECTED_MS = 5_000;

/** A message with columns has the effects of its rows. They are made only now, so that waiting statuses stay small. */
export function reduceController(state: ControllerState, event: ControllerEvent, effects: ControllerEffect[]): void {
  followRollback(state, effects);
  if (event.type !== 'MessageReceived') return reduceOne(state, event, effects);

  const { type, at, link } = event;
  for (const message of intoRows([event.message])) reduceOne(state, { type, at, link, message }, effects);
}

function reduceOne(state: ControllerState, event: ControllerEvent, effects: ControllerEffect[]): void {
  if (event.at > state.nowMs) state.nowMs = event.at;
  state.driver.nowMs = state.nowMs;
  if (event.type === 'JobCalled') handleCall(state, event, effects);
  else if (event.type === 'PermissionsChanged') permissionsChanged(state, effects);
  else if (event.type === 'JobTakenOver') forgetJob(state, event.name);
  else if (event.type === 'JobsInherited') inherited(state, event.names, effects);
  else if (event.type === 'JobsStored') jobsStored(state, event.write, effects);
  else if (event.type === 'ClockSet') clockSet(state, event.offsetMs, effects);
  else if (event.type === 'AgentsChanged') agentsChanged(state, event.list, effects);
  else if (event.type === 'WebhookPosted') {
    const job = state.jobs.get(event.name);
    if (job !== undefined) webhookPosted(state, job, event, effects);
  } else {
    if (event.type === 'TimerFired') timerFired(state, event.timer, effects);
    if (event.type === 'Started') started(state, effects);
    const isIdle = event.type === 'Started' && !needsFramework(state);
    const notices = isIdle ? [] : stepScheduler(state.driver, event, effects);
    for (const notice of notices) handleNotice(state, notice, event.at, effects);
  }
  do {
    checkFollowers(state);
    keepGangsTogether(state);
    for (const job of state.touched) failUnstartable(state, job);
    handleEnds(state, effects);
    if (state.amended.size > 0) adoptFindings(state, state.amended, effects);
  } while (hasFollowersToCheck(state) || state.ending.size > 0);
  checkWaiting(state, effects);
  if (state.silentTasks.size > 0) failOpen(state, event.type === 'AgentsChanged', effects);
  if (state.amended.size > 0) {
    for (const job of state.amended) awaitBegin(state, job, effects);
    checkPermissions(state, state.amended);
    joinRoles(state, state.amended, effects);
    state.amended.clear();
  }
  state.blockers = undefined;
  subscribeIfNeeded(state, effects);
  if (event.type === 'TimerFired' && event.timer === TIMERS.flush) flush(state, effects);
  else awaitFlush(state, effects);
  if (state.changedServices.size === 0) return;
  for (const name of state.changedServices) effects.push({ type: 'PublishService', name });
  state.changedServices.clear();
}

/** The timer fires after the events that are queued now. So a busy controller makes one write and one call for many. */
function awaitFlush(state: ControllerState, effects: ControllerEffects): void {
  if (state.isFlushDue || !(hasChangesToStore(state) || hasDemandToState(state))) return;

  state.isFlushDue = true;
  effects.push({ type: 'SetTimer', timer: TIMERS.flush, atMs: state.nowMs });
}

function flush(state: ControllerState, effects: ControllerEffects): void {
  state.isFlushDue = false;
  if (state.removedJobs.size > 0) awaitRoleCheck(state, effects);
  storeChanges(state, effects);
  stateDemand(state, effects);
  awaitFlush(state, effects);
}

function permissionsChanged(state: ControllerState, effects: ControllerEffects): void {
  checkPermissions(state, state.jobs.values());
  joinRoles(state, [...state.jobs.values()], effects);
}

function clockSet(state: ControllerState, offsetMs: number, effects: ControllerEffects): void {
  state.clockOffsetMs = offsetMs;
  for (const job of state.jobs.values()) {
    resumeSchedule(state, job, effects);
    awaitBegin(state, job, effects);
  }
}

function started(state: ControllerState, effects: ControllerEffects): void {
  adoptFramework(state);
  awaitRetry(state, effects);
  effects.push({ type: 'ListAgents' });
  for (const job of state.jobs.values()) resume(state, job, effects);
}

function resume(state: ControllerState, job: Job, effects: ControllerEffects): void {
  resumeSchedule(state, job, effects);
  awaitBegin(state, job, effects);
  deliver(job, effects);

  // The job has changed since its submission, and nothing records in which fields.
  const { spec, createdSequence, changedSequence } = job.stored;
  if (changedSequence !== createdSequence && isBatch(spec) && !isLost(spec)) announceLimit(state, job, effects);
  withholdStaleLimit(state, job);
}

function inherited(state: ControllerState, names: readonly string[], effects: ControllerEffects): void {
  awaitRetry(state, effects);
  effects.push({ type: 'ListAgents' });
  for (const job of names.flatMap((name) => state.jobs.get(name) ?? [])) resume(state, job, effects);
  if (state.driver.phase === 'SUBSCRIBED') reconcileKnown(state.driver, effects);
}

/** Without jobs or tasks there is no framework. After a restore, agents may yet report the one to subscribe with. */
function needsFramework({ jobs, handedOver, driver, findings, principal }: ControllerState): boolean {
  if (findings?.frameworks.has(principal) === true) return true;
  return jobs.size + handedOver.size + driver.tasks.size > 0 && findings?.isInGrace !== true;
}

function subscribeIfNeeded(state: ControllerState, effects: ControllerEffects): void {
  adoptFramework(state);

  const { driver, nowMs } = state;
  driver.nowMs = nowMs;
  if (!needsFramework(state) || driver.phase !== 'DISCONNECTED' || driver.attempts > 0) return;
  stepScheduler(driver, { type: 'Started', at: nowMs }, effects);
}

type Handler<Owner> = (state: ControllerState, owner: Owner, effects: ControllerEffects) => void;

/** Timers are not cleared, so their task or job may be gone. */
function ofTask(handle: Handler<LaunchedInstance>): Handler<string> {
  return (state, id, effects) => {
    const instance = state.byTask.get(id as TaskId);
    if (instance !== undefined) handle(state, instance, effects);
  };
}

function ofJob(handle: Handler<Job>): Handler<string> {
  return (state, name, effects) => {
    const job = state.jobs.get(name);
    if (job !== undefined) handle(state, job, effects);
  };
}

const OWN_TIMERS: Readonly<Record<OwnTimer, Handler<string>>> = {
  warm: ofTask((state, instance, effects) => {
    warmTimerFired(state, instance);
    continueUpdateSoon(state, instance.job, effects);
  }),
  begin: ofJob(awaitBegin),
  avoid: ofJob(expireAvoided),
  failing: endAvoidance,
  kill: ofTask(killIfDue),
  limit: ofJob(sendLimit),
  expire: ofJob(expireLostRun),
  progress: ofJob(continueUpdateSoon),
  stranded: ofJob(continueUpdateSoon),
  unplaced: ofJob(unplacedTimerFired),
  schedule: ofJob(runIfDue),
  notify: ofJob((_state, job, effects) => post(job, effects)),
};

function timerFired(state: ControllerState, timer: string, effects: ControllerEffects): void {
  switch (timer) {
    case TIMERS.delayed:
      retryTimerFired(state, effects);
      break;
    case TIMERS.updates:
      continueUpdates(state, effects);
      break;
    case TIMERS.offers:
      matchOffers(state, usableOffers(state, [], effects), effects);
      break;
    case TIMERS.roles:
      leaveRoles(state, effects);
      break;
    case TIMERS.subscribe:
      subscribeAgain(state, state.driver.frameworkId);
      break;
    default: {
      const [kind, id = ''] = timer.split(':');
      if (id !== '') OWN_TIMERS[kind as OwnTimer](state, id, effects);
    }
  }
}

function handleNotice(state: ControllerState, notice: Notice, receivedMs: number, effects: ControllerEffects): void {
  switch (notice.type) {
    case 'SUBSCRIBED':
      state.rejection = '';
      state.hasSubscribed = true;
      restateDemand(state);
      for (const job of state.updating) continueUpdateSoon(state, job, effects);
      break;
    case 'OFFERS':
      for (const { agentId } of notice.offers) expectDraining(state, agentId, false, effects);
      matchOffers(state, usableOffers(state, notice.offers, effects), effects);
      break;
    case 'UPDATE':
      handleStatus(state, notice.status, receivedMs, effects);
      break;
    case 'ERROR':
      if (notice.facts?.kind === 'FRAMEWORK_REMOVED') {
        frameworkRemoved(state);
        break;
      }
      state.rejection = notice.message;
      effects.push({ type: 'Log', level: 'error', text: 'jobs cannot run', fields: { reason: notice.message } });
      effects.push({ type: 'SetTimer', timer: TIMERS.subscribe, atMs: state.nowMs + REJECTED_MS });
      break;
    default:
  }
}

/** A teardown has ended all tasks for good, so the jobs are stopped. Later ones run in a new framework. */
function frameworkRemoved(state: ControllerState): void {
  const active = state.hasSubscribed ? [...state.jobs.values()].filter((job) => !isOver(job)) : [];
  for (const job of active) {
    stopJob(state, job);
    amend(state, job, { message: `its framework was torn down; mete restart ${job.stored.spec.name} starts it again` });
    for (const instance of [...job.instances.values()]) if (instance.task !== null) removeInstance(state, instance);
  }
  state.hasSubscribed = false;
  state.findings?.frameworks.delete(state.principal);
  subscribeAgain(state, null);
}

/** After an error of the master, which has ended the subscription. `id` null: as a new framework. */
function subscribeAgain(state: ControllerState, id: FrameworkId | null): void {
  const { driver } = state;
  if (driver.phase !== 'STOPPED') return;
  state.driver = schedulerFor(state, id, [...state.jobs.values()]);
  reconcileTasks(state);
}
