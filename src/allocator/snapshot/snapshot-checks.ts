/**
 * Validates snapshots before a restore: every field exists and has its type, numbers are in range, and references
 * exist. An incomplete snapshot is rejected as a whole.
 */
import { invalid } from '../../base/errors.js';
import { checkTime } from '../checks/basic-checks.js';
import {
  type Check,
  checkAttribute,
  checkDomain,
  checkFields,
  checkFlag,
  checkIdOf,
  checkList,
  checkObject,
  checkRoleUsages,
  checkText,
  checkTexts,
  checkWindow,
} from '../checks/input-checks.js';
import { DOUBTS } from '../demand/offered-tasks.js';
import type { AllocatorSnapshot } from './snapshot-format.js';

const checkMoment: Check = (field, value) => checkTime(field, value as number);

function checkCount(field: string, value: unknown): void {
  if (Number.isSafeInteger(value) && (value as number) >= 0) return;
  throw invalid(field, value, 'it is not a count', 'give a non-negative integer');
}

const checkPositive: Check = (field, value) => {
  checkCount(field, value);
  if (value === 0) throw invalid(field, value, 'it is 0', 'give a positive integer');
};

/** Checks only that a value is present. Its content is checked when it is restored. */
const checkPresent: Check = (field, value) => {
  if (value === undefined) throw invalid(field, value, 'it is missing', 'take a new snapshot');
};

const orNull =
  (check: Check): Check =>
  (field, value) => {
    if (value !== null) check(field, value);
  };

const listOf =
  (check: Check): Check =>
  (field, value) =>
    checkList(field, value, check);

const recordOf =
  (check: Check): Check =>
  (field, value) => {
    checkObject(field, value);
    for (const [key, entry] of Object.entries(value)) check(`${field}.${key}`, entry);
  };

/** Returns a check for an object that must have all of these fields. */
const objectOf =
  (checks: Readonly<Record<string, Check>>): Check =>
  (field, value) =>
    checkFields(field, value, checks, Object.keys(checks));

const checkInverseOfferResponse: Check = (field, value) => {
  if (value === 'ACCEPT' || value === 'DECLINE') return;
  throw invalid(field, value, 'it is not a response to an inverse offer', "give 'ACCEPT' or 'DECLINE'");
};

const checkTimer = objectOf({ deadlineMs: checkMoment, generation: checkCount });

const checkHolding = objectOf({ frameworkId: checkIdOf, role: checkText, resources: checkPresent });

const checkAgent = objectOf({
  id: checkIdOf,
  ordinal: checkPositive,
  hostname: checkText,
  attributes: listOf(checkAttribute),
  capabilities: orNull(checkTexts),
  domain: checkDomain,
  active: checkFlag,
  total: checkPresent,
  held: listOf(checkHolding),
  unclaimed: listOf(checkHolding),
  maintenance: orNull(
    objectOf({
      unavailability: (field, value) => {
        checkObject(field, value);
        checkWindow(field, value);
      },
      outstanding: checkTexts,
      statuses: recordOf(checkInverseOfferResponse),
    }),
  ),
});

const checkFrameworkFields = objectOf({
  id: checkIdOf,
  active: checkFlag,
  roles: checkTexts,
  clients: checkTexts,
  suppressed: checkTexts,
  capabilities: checkTexts,
  minimums: recordOf(listOf(checkPresent)),
  constraints: checkPresent,
  inverseFilters: recordOf(listOf(checkTimer)),
});

const checkIdentity = objectOf({
  serial: checkPositive,
  sinceMs: checkMoment,
  promisedMs: orNull(checkMoment),
  servedUntilMs: orNull(checkMoment),
});

/** Checks a request's counts and ticket. Its other fields are checked when it is restored. */
const checkDemandState: Check = (field, value) => {
  checkFields(field, value, { count: checkPositive, wanted: checkCount, ticket: checkIdentity }, ['count', 'wanted']);
  const { count, wanted } = value as { count: number; wanted: number };
  if (wanted > count) throw invalid(`${field}.wanted`, wanted, 'it is more than the count', 'take a new snapshot');
};

/** In snapshots of 0.7.0, the tasks of an offer can be negative. */
const checkInteger: Check = (field, value) => {
  if (!Number.isSafeInteger(value)) throw invalid(field, value, 'it is not an integer', 'take a new snapshot');
};

const checkDoubt: Check = (field, value) => {
  if (!DOUBTS.some((doubt) => doubt === value)) throw invalid(field, value, 'it is unknown', 'take a new snapshot');
};

const checkOffered = objectOf({
  launched: listOf(checkCount),
  surplus: listOf(checkCount),
  doubts: listOf(checkDoubt),
  spare: listOf(checkCount),
  isReported: checkFlag,
  offers: listOf(
    objectOf({
      agentId: checkIdOf,
      resources: checkPresent,
      tasks: listOf(checkInteger),
      planned: orNull(checkPositive),
    }),
  ),
});

const checkFramework: Check = (field, value) => {
  checkFrameworkFields(field, value);
  checkFields(field, value, { demand: recordOf(listOf(checkDemandState)), declined: listOf(checkText) }, []);
  checkFields(field, value, { offered: recordOf(checkOffered) }, []);
};

const checkFilter = objectOf({
  frameworkId: checkIdOf,
  role: checkText,
  agentId: checkIdOf,
  resources: checkPresent,
  deadlineMs: checkMoment,
  generation: checkCount,
});

const checkWindowOfClient = objectOf({
  frameworkId: checkIdOf,
  role: checkText,
  size: checkPositive,
  room: checkCount,
  growing: orNull(checkTimer),
});

const checkGangs = objectOf({
  restUntilMs: checkMoment,
  offered: checkCount,
  queue: listOf(objectOf({ frameworkId: checkIdOf, role: checkText, isDue: checkFlag, holdMs: checkMoment })),
  gathering: orNull(
    objectOf({
      frameworkId: checkIdOf,
      role: checkText,
      value: checkText,
      untilMs: checkMoment,
      generation: checkCount,
      pieces: listOf(objectOf({ agentId: checkIdOf, resources: checkPresent, tasks: checkPositive })),
    }),
  ),
});

const checkAgentIds = listOf(checkIdOf);
const checkPairs = listOf(listOf(checkPresent));

const checkQueue = objectOf({
  frameworkId: checkIdOf,
  role: checkText,
  failing: checkPairs,
  servedMs: checkPairs,
  requests: listOf(
    objectOf({
      count: checkCount,
      wanted: checkCount,
      ticket: checkIdentity,
      offered: checkPairs,
      heldSinceMs: (field, value) => orNull(checkMoment)(field, value ?? null),
      queued: objectOf({
        running: checkCount,
        runningOn: checkAgentIds,
        keptOn: checkAgentIds,
        endedOn: checkAgentIds,
        avoided: checkAgentIds,
        failedOn: checkAgentIds,
        excluded: checkAgentIds,
      }),
    }),
  ),
});

const checkClaim = objectOf({
  serial: checkPositive,
  sinceMs: checkMoment,
  parts: listOf(objectOf({ agentId: checkIdOf, tasks: checkPositive })),
  fromMs: orNull(checkMoment),
  isPromised: checkFlag,
  lacksQuota: checkFlag,
  revisedMs: orNull(checkMoment),
});

const checkGpus = objectOf({ agentId: checkIdOf, gpus: listOf(objectOf({ model: checkText, isFree: checkFlag })) });

const checkPlan = objectOf({
  gpus: (field, value) => listOf(checkGpus)(field, value ?? []),
  silent: (field, value) => checkAgentIds(field, value ?? []),
  nearlyFull: (field, value) => checkAgentIds(field, value ?? []),
  claims: (field, value) => listOf(checkClaim)(field, value ?? []),
  passedMs: (field, value) => orNull(checkMoment)(field, value ?? null),
  searchesLeft: (field, value) => checkCount(field, value ?? 0),
  nextSerial: checkPositive,
  plannedMs: orNull(checkMoment),
  isStale: checkFlag,
  rests: listOf(objectOf({ role: checkText, untilMs: checkMoment })),
  ends: listOf((field, value) => {
    checkHolding(field, value);
    objectOf({ agentId: checkIdOf, endMs: checkMoment, isEstimate: checkFlag })(field, value);
  }),
  starts: listOf(
    objectOf({
      serial: checkPositive,
      isPromised: checkFlag,
      slots: listOf(objectOf({ agentId: checkIdOf, count: checkPositive, startMs: checkMoment })),
    }),
  ),
});

const checkShape = objectOf({
  clock: objectOf({
    clockMs: checkMoment,
    nextBatchMs: checkMoment,
    generation: checkPositive,
    run: checkCount,
    runsMade: checkCount,
    nextOrdinal: checkPositive,
    resumeAtMs: orNull(checkMoment),
    resumeGeneration: checkCount,
  }),
  paused: checkFlag,
  expectedAgents: orNull(checkCount),
  pending: checkFlag,
  pendingAll: checkFlag,
  pendingAgents: listOf(checkIdOf),
  whitelist: orNull(checkTexts),
  weights: listOf(objectOf({ role: checkText, weight: checkMoment })),
  quotas: listOf(objectOf({ role: checkText, guarantees: checkPresent, limits: checkPresent })),
  frameworks: listOf(checkFramework),
  agents: listOf(checkAgent),
  filters: listOf(checkFilter),
  windows: listOf(checkWindowOfClient),
  grants: objectOf({ roles: recordOf(checkCount), frameworks: recordOf(recordOf(checkCount)) }),
});

/** Throws MeteError for an incomplete snapshot. */
export function checkSnapshot(snapshot: AllocatorSnapshot): void {
  checkShape('snapshot', snapshot);
  if (snapshot.permutesAgents !== undefined) checkFlag('snapshot.permutesAgents', snapshot.permutesAgents);
  if (snapshot.usage !== undefined) checkRoleUsages('snapshot.usage', snapshot.usage);
  if (snapshot.gangs !== undefined) checkGangs('snapshot.gangs', snapshot.gangs);
  if (snapshot.plan !== undefined) checkPlan('snapshot.plan', snapshot.plan);
  if (snapshot.plan?.queues !== undefined) listOf(checkQueue)('snapshot.plan.queues', snapshot.plan.queues);
  checkOrdinals(snapshot);
  checkReferences(snapshot);
}

/** Checks that the agents are listed in the order of their ordinals. */
function checkOrdinals({ agents, clock }: AllocatorSnapshot): void {
  let last = 0;
  for (const { id, ordinal } of agents) {
    if (ordinal <= last || ordinal >= clock.nextOrdinal) {
      throw invalid(`ordinal of agent ${id}`, ordinal, 'it is out of order', 'take a new snapshot');
    }
    last = ordinal;
  }
}

function checkReferences({ agents, frameworks, filters, windows, pendingAgents }: AllocatorSnapshot): void {
  const agentIds = new Set(agents.map(({ id }) => id));
  const byId = new Map(frameworks.map((framework) => [framework.id, framework]));
  const holders = new Set<string>();
  const named: [field: string, id: string, isKnown: boolean][] = [
    ...pendingAgents.map((id): [string, string, boolean] => ['pendingAgents', id, agentIds.has(id)]),
    ...filters.map((one): [string, string, boolean] => ['filters', one.agentId, agentIds.has(one.agentId)]),
    ...[...filters, ...windows].map(({ frameworkId, role }): [string, string, boolean] => {
      return ['filters and windows', frameworkId, byId.get(frameworkId)?.roles.includes(role) ?? false];
    }),
  ];
  for (const { id, held, unclaimed } of agents) {
    for (const { frameworkId, role } of held) {
      holders.add(JSON.stringify([frameworkId, role]));
      named.push([`held on ${id}`, frameworkId, byId.has(frameworkId)]);
    }
    for (const { frameworkId } of unclaimed) named.push([`unclaimed on ${id}`, frameworkId, !byId.has(frameworkId)]);
  }
  for (const { id, roles, clients, demand, offered, declined = [] } of frameworks) {
    for (const role of [...Object.keys({ ...demand, ...offered }), ...declined])
      named.push([`demand of ${id}`, role, roles.includes(role)]);
    for (const role of clients) {
      const isClient = roles.includes(role) || holders.has(JSON.stringify([id, role]));
      named.push([`clients of ${id}`, role, isClient]);
    }
  }
  for (const [field, id, isKnown] of named) {
    if (!isKnown) throw invalid(field, id, 'it refers to something that is not in the snapshot', 'take a new snapshot');
  }
}
