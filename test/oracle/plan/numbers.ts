/** The reference plan for an input of the planner, which has numbers instead of names. */
import type {
  PlanInput,
  PlannedStart,
  PlanOptions,
  PlanRequest,
} from '../../../src/allocator/planner/search/plan-model.js';
import { type Amounts, NOTHING, plus } from '../amounts.js';
import { boundaries, OracleSpace, type Parts, type Request, UNRESERVED } from './space.js';
import { OracleTurns, type Role, type Start } from './turns.js';

function amountsOf(vector: Float64Array, times = 1): Amounts {
  return plus(NOTHING, new Map([...vector].map((amount, k) => [`${k}`, amount * times])));
}

function partsOf(vector: Float64Array, times = 1): Parts {
  return new Map([[UNRESERVED, amountsOf(vector, times)]]);
}

function requestOf({ work, ...rest }: PlanRequest): Request {
  return {
    ...rest,
    need: amountsOf(work.need),
    lengthMs: work.lengthMs,
    isGang: work.isGang,
    quota: `${work.quota}`,
    suits: (agent) => work.excluded?.[Number(agent)] !== 1,
    placeOf: (agent) => (work.places?.[Number(agent)] === -1 ? null : `${work.places?.[Number(agent)]}`),
    poolsOn: () => [],
  };
}

export function referencePlan(input: PlanInput, options: PlanOptions): object {
  const { nowMs, kinds, totals, weights, parents, quotas = [], running, requests, promises } = input;
  const agents = Array.from({ length: totals.length / kinds }, (_, at) => totals.slice(at * kinds, (at + 1) * kinds));
  const space = new OracleSpace({
    times: boundaries(nowMs, options),
    agents: new Map(agents.map((total, agent) => [`${agent}`, partsOf(total)])),
    quotas: new Map(
      quotas.map(({ guarantees, limits }, quota) => {
        return [`${quota}`, { guarantees: amountsOf(guarantees), limits: amountsOf(limits) }];
      }),
    ),
    running: running.map(({ agent, need, count, quota, endMs }) => {
      return { agent: `${agent}`, parts: partsOf(need, count), quota: `${quota}`, untilMs: endMs };
    }),
  });
  const childrenOf = (parent: number): Role[] =>
    weights.flatMap((weight, role) => {
      if ((parents?.[role] ?? -1) !== parent) return [];
      const children = childrenOf(role);
      const own = running.filter((work) => work.role === role).map(({ need, count }) => amountsOf(need, count));
      const held = [...own, ...children.map((child) => child.held)].reduce(plus, NOTHING);
      const waiting = requests.filter((request) => request.role === role).map(requestOf);
      return [{ weight, share: 0, held, children, requests: waiting, mayPromise: () => true }];
    });
  const before = promises.map(({ request, slots, isPromised }) => {
    const { need } = request.work;
    const named = slots.map((slot) => ({ ...slot, agent: `${slot.agent}`, parts: partsOf(need, slot.count) }));
    return { request: requestOf(request), slots: named, isPromised };
  });
  const total = agents.map((vector) => amountsOf(vector)).reduce(plus, NOTHING);
  const rules = { ...options, total, plannedMs: nowMs };
  const { due, later, broken } = new OracleTurns(space, childrenOf(-1), before, rules).plan();
  const numbered = ({ request, slots, isPromised }: Start): PlannedStart => ({
    request: requests.find(({ id }) => id === request.id)!,
    slots: slots.map(({ agent, count, startMs }) => ({ agent: Number(agent), count, startMs })),
    isPromised,
  });
  return { due: due.map(numbered), later: later.map(numbered), broken };
}
