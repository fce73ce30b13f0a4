/**
 * State of a module's scheduler: its pieces from first launch to merge, their attempts, and the agents. A piece usually
 * has one attempt. It has two if it runs speculatively on another agent, or if the first attempt is on an unreachable
 * agent that may return. The first usable result wins, so each piece is merged exactly once.
 */
import type { ErrorFacts } from '../../../base/error-facts.js';
import type { AgentId, FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import type { ExecutorInfo } from '../../../protocol/messages/task.js';
import type { TaskTemplate } from '../../task/core/template.js';
import { moduleDemand } from './module-demand.js';
import { createScheduler, type SchedulerConfig, type SchedulerState } from '../../driver/core/scheduler-state.js';
import { createWorkSplitter, type Span, type WorkShape, type WorkSplitter } from './work-splitter.js';

export interface ModuleConfig {
  readonly scheduler: SchedulerConfig;
  /** Name of the module. Task names contain it. */
  readonly name: string;
  /** Its tasks; they need only plain amounts. */
  readonly task: TaskTemplate;
  /** Executor of the tasks. Each agent runs one. */
  readonly executor: ExecutorInfo;
  readonly work: WorkShape;
  /** `TaskInfo.data` of a piece; a pure function. */
  readonly encodeTask: (span: Span, taskId: TaskId) => Uint8Array;
  /** The message of a failed task, with source files in its stack, and with its input. It only affects texts. */
  readonly describeFailure?: (message: string, span: Span, taskId: TaskId) => string;
  /** The module fails after so many failures of one piece … */
  readonly maxFailures?: number;
  /** … or so many losses of its executor or agent. */
  readonly maxLosses?: number;
  /** The module fails if the first subscription takes longer than this … */
  readonly masterTimeoutMs?: number;
  /** … or a new subscription after the master was lost. A standby may take over in this time. */
  readonly reconnectTimeoutMs?: number;
  /** The task of this framework in which this scheduler runs, if it does. */
  readonly ownTaskId?: TaskId;
}

const DEFAULTS = { maxFailures: 3, maxLosses: 10, masterTimeoutMs: 60_000, reconnectTimeoutMs: 600_000 } as const;

/** A failed or lost task. */
export interface TaskFailure {
  /** The task and its agent. */
  readonly where: string;
  /** Terminal state, reason and message. */
  readonly what: string;
}

export interface Piece extends Span {
  readonly id: number;
  /** `waiting` for an offer, `running` an attempt, or `merging` a result. */
  state: 'waiting' | 'running' | 'merging';
  launches: number;
  failures: number;
  losses: number;
  /** Agents on which it failed or was lost. */
  readonly avoid: Set<AgentId>;
  readonly failureLog: TaskFailure[];
  readonly attempts: Set<TaskId>;
  /** Start of the current wait. */
  waitingMs: number;
  /** Speculative execution of a straggler: whether a second attempt is wanted or launched. */
  speculation: 'none' | 'wanted' | 'launched';
}

export interface Attempt {
  readonly taskId: TaskId;
  readonly piece: Piece;
  readonly agentId: AgentId;
  readonly launchedMs: number;
  runningMs: number | null;
  doneUnits: number;
  /** Its agent is unreachable and may return. */
  unreachable: boolean;
}

export interface AgentRecord {
  /** Whether the executor of this module runs there. */
  hasExecutor: boolean;
  /** Consecutive task failures on this agent, of any piece. */
  failuresInRow: number;
  /** The agent is used before this time only if there is no other. */
  avoidUntilMs: number;
  /**
   * The agent is not used before this time: the executor is terminating there, and tasks launched on it are dropped.
   */
  unusableUntilMs: number;
}

export interface ModuleState {
  readonly config: ModuleConfig & Readonly<Record<keyof typeof DEFAULTS, number>>;
  readonly driver: SchedulerState;
  readonly splitter: WorkSplitter;
  readonly pieces: Map<number, Piece>;
  /** Pieces to relaunch, oldest first. */
  readonly waiting: Piece[];
  readonly attempts: Map<TaskId, Attempt>;
  readonly agents: Map<AgentId, AgentRecord>;
  nextPiece: number;
  /** Pieces that need a speculative attempt. */
  speculationWanted: number;
  /** Whether the timer `offers` is set. */
  awaitsOffers: boolean;
  ended: boolean;
  doneUnits: number;
  /** Tasks whose results were merged. */
  finishedTasks: number;
  failedTasks: number;
  lostTasks: number;
  launchedTasks: number;
  /** When the first task was launched and the last result merged; null before. */
  firstLaunchMs: number | null;
  /** When the first task reached TASK_RUNNING. */
  firstRunningMs: number | null;
  /** Time from launch to TASK_RUNNING of the latest tasks whose executor was already running. */
  readonly startTimesMs: number[];
  lastResultMs: number | null;
  /** Why the last connection to a master failed. */
  noMasterReason: string;
  noMasterFacts: ErrorFacts;
  /** Why no task can run, as text for the user; '' without a reason. */
  blockedReason: string;
  /** Failures already logged as warnings. Repetitions are logged at level info. */
  readonly loggedFailures: Set<string>;
}

export const MODULE_TIMERS = { master: 'job-master', stragglers: 'job-stragglers', offers: 'job-offers' } as const;

export function createModule(config: ModuleConfig): ModuleState {
  const state: ModuleState = {
    config: { ...DEFAULTS, ...config },
    driver: createScheduler(config.scheduler),
    splitter: createWorkSplitter(config.work),
    pieces: new Map(),
    waiting: [],
    attempts: new Map(),
    agents: new Map(),
    nextPiece: 1,
    speculationWanted: 0,
    awaitsOffers: false,
    ended: false,
    doneUnits: 0,
    finishedTasks: 0,
    failedTasks: 0,
    lostTasks: 0,
    launchedTasks: 0,
    firstLaunchMs: null,
    firstRunningMs: null,
    startTimesMs: [],
    lastResultMs: null,
    noMasterReason: 'no response',
    noMasterFacts: {},
    blockedReason: '',
    loggedFailures: new Set(),
  };
  state.driver.demand = new Map(Object.entries(moduleDemand(state)));
  return state;
}

/** The record of an agent, created on first use. */
export function agentOf(state: ModuleState, id: AgentId): AgentRecord {
  let agent = state.agents.get(id);
  if (agent === undefined) {
    agent = { hasExecutor: false, failuresInRow: 0, avoidUntilMs: 0, unusableUntilMs: 0 };
    state.agents.set(id, agent);
  }
  return agent;
}

export function newPiece(state: ModuleState, span: Span): Piece {
  const piece: Piece = {
    ...span,
    id: state.nextPiece++,
    state: 'waiting',
    launches: 0,
    failures: 0,
    losses: 0,
    avoid: new Set(),
    failureLog: [],
    attempts: new Set(),
    waitingMs: 0,
    speculation: 'none',
  };
  state.pieces.set(piece.id, piece);
  return piece;
}

/** Whether all results are merged. */
export function isDone({ doneUnits, config }: ModuleState): boolean {
  return doneUnits >= config.work.units;
}

/** Whether there is anything to launch. */
export function wantsOffers(state: ModuleState): boolean {
  const { ended, splitter, waiting, speculationWanted } = state;
  return !ended && (splitter.unassignedUnits > 0 || waiting.length > 0 || speculationWanted > 0);
}

export function setSpeculation(state: ModuleState, piece: Piece, speculation: Piece['speculation']): void {
  if (piece.speculation === 'wanted') state.speculationWanted--;
  if (speculation === 'wanted') state.speculationWanted++;
  piece.speculation = speculation;
}

export interface ModuleProgress {
  /** Null before the first subscription. */
  readonly frameworkId: FrameworkId | null;
  readonly totalUnits: number;
  readonly unit: string;
  /** Merged units plus the progress that running tasks reported. */
  readonly doneUnits: number;
  readonly runningTasks: number;
  /** Launched tasks that have no thread yet. */
  readonly startingTasks?: number;
  readonly finishedTasks: number;
  readonly failedTasks: number;
  readonly lostTasks: number;
  /** Agents that run an executor of the module. */
  readonly agents: number;
  /** Whether it is subscribed to a master, or has ended. */
  readonly subscribed: boolean;
  readonly blockedReason: string;
}

export function viewProgress(state: ModuleState): ModuleProgress {
  let running = 0;
  let startingTasks = 0;
  let runningTasks = 0;
  for (const { piece, doneUnits, runningMs, unreachable } of state.attempts.values()) {
    if (runningMs === null) startingTasks++;
    else if (!unreachable) runningTasks++;
    running += Math.min(doneUnits, piece.to - piece.from) / Math.max(1, piece.attempts.size);
  }
  let agents = 0;
  for (const agent of state.agents.values()) if (agent.hasExecutor) agents++;
  return {
    frameworkId: state.driver.frameworkId,
    totalUnits: state.config.work.units,
    unit: state.config.work.unit,
    doneUnits: state.doneUnits + running,
    runningTasks,
    startingTasks,
    finishedTasks: state.finishedTasks,
    failedTasks: state.failedTasks,
    lostTasks: state.lostTasks,
    agents,
    subscribed: state.driver.phase === 'SUBSCRIBED' || state.ended,
    blockedReason: state.blockedReason,
  };
}
