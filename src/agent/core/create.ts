/** Creates the initial state of an agent. */
import { MAX_PING_TIMEOUTS, PING_TIMEOUT_MS } from '../../base/mesos-defaults.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import { Resources } from '../../resources/resources.js';
import { type AgentConfig, resolveConfig } from './config.js';
import { createDeadlines } from './deadlines.js';
import { createRandom, makeUuid, uuidText } from './random.js';
import type { RecoveredAgent } from './recovered.js';
import { restoreRun } from './recovery.js';
import { type AgentState, INITIAL_COUNTERS } from './state.js';
import { makeStreams } from './status-updates.js';

/**
 * Creates an agent in phase RECOVERING. It leaves this phase when a master is detected, and with a former run only
 * after its executors have reconnected or were given up; `RecoveryBegan` must then be the first event. Throws MeteError
 * NOT_AVAILABLE if the reservations and volumes of the former run do not match its resources.
 */
export function createAgent(config: AgentConfig, recovered: RecoveredAgent | null = null): AgentState {
  const state = newAgent(config, recovered?.errors.length ?? 0);
  if (recovered !== null) restoreRun(state, recovered);
  return state;
}

function newAgent(config: AgentConfig, recoveryErrors: number): AgentState {
  const resolved = resolveConfig(config);
  const random = createRandom(resolved.seed);
  return {
    config: resolved,
    nowMs: resolved.startMs,
    random,
    phase: 'RECOVERING',
    info: { ...resolved.agentInfo, resources: resourcesToMessages(resolved.resources) },
    identity: {
      lineage: { serial: 0, tokens: [], isCopy: false },
      isAccepted: true,
      clusterId: '',
      isRenamed: false,
      conflict: null,
    },
    volumeUses: new Map(),
    master: null,
    masterSinceMs: 0,
    masterLink: null,
    pingTimeoutMs: PING_TIMEOUT_MS * MAX_PING_TIMEOUTS,
    registrationBackoffMs: resolved.registrationBackoffMs,
    totalResources: resolved.resources,
    checkpointedResources: Resources.EMPTY,
    resourceChanges: 0,
    resourceVersion: uuidText(makeUuid(random)),
    frameworks: new Map(),
    completedFrameworks: new Map(),
    evictedTasks: [],
    containers: new Map(),
    links: new Map(),
    devices: { all: resolved.devices, holders: new Map(), waiting: new Set(), isReported: false },
    streams: makeStreams(resolved.statusUpdateRetryMinMs, resolved.statusUpdateRetryMaxMs),
    messageChannel: { masterId: null, lastNumber: 0, isAcknowledged: false },
    operations: new Map(),
    operationsTimerMs: null,
    resourcesRefusal: null,
    updatesTimerMs: null,
    deadlines: createDeadlines(),
    deadlinesTimerMs: null,
    recovering: new Set(),
    recoveryWaits: 0,
    recoveryErrors,
    hasAllTasks: resolved.newBootId === null && recoveryErrors === 0,
    drainConfig: null,
    exitReason: '',
    leavesCluster: false,
    keepsExecutors: false,
    keepsRecords: false,
    exited: false,
    counters: { ...INITIAL_COUNTERS },
    tasksEnded: new Map(),
  };
}
