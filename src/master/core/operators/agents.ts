/** Operator calls for agents; implemented in agents/drain.ts and agents/identity.ts. */
import { machineOf } from '../../../protocol/messages/maintenance.js';
import type { DrainConfig } from '../../../protocol/messages/operator-shapes.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { setClusterId } from '../agents/cluster-id.js';
import { deactivate, markGone, reactivate, continueDrain } from '../agents/drain.js';
import { type CallResult, type CallOf, DONE, type OperatorHandler } from './handler.js';
import { printMachine } from './maintenance.js';
import type { MasterState } from '../state.js';
import { isKnownAgent, lastInfoOf, volumesOn } from '../agents/record.js';
import { claimantsOf, type Claimant } from '../agents/claimants.js';
import { resolveConflict } from '../agents/identity.js';
import { missesPings } from '../agents/pings.js';
import { isChanging } from '../agents/transitions.js';
import { hostPort } from '../../../base/host-port.js';

const UNKNOWN: CallResult = { status: 400, body: 'Unknown agent' };
const MARKING_GONE: CallResult = { status: 409, body: 'Agent is currently being marked gone' };

/**
 * When several machines use one agent id, the operator names the one to `keep` in RESOLVE_AGENT. This special name
 * means the machine that last registered with the id. It is needed if a clone has the same hostname and address.
 */
const LAST_HOLDER = 'current';

type Calls = 'DRAIN_AGENT' | 'DEACTIVATE_AGENT' | 'REACTIVATE_AGENT' | 'MARK_AGENT_GONE' | 'RESOLVE_AGENT';

export const OPERATOR_AGENT_CALLS: { readonly [T in Calls]: OperatorHandler<CallOf<T>> } = {
  DRAIN_AGENT: {
    check: checkDrain,
    store: (_state, call) => ({ type: 'DRAIN_AGENT', agentId: call.agentId, config: configOf(call) }),
    act(state, call, effects) {
      const { agentId } = call;
      const info = { state: 'DRAINING', config: configOf(call) } as const;
      state.draining.set(agentId, { info, startedMs: null, storing: false });
      deactivate(state, agentId, effects);
      const agent = state.agents.get(agentId);
      if (agent !== undefined) continueDrain(state, agent, effects);
      return DONE;
    },
  },
  DEACTIVATE_AGENT: {
    check: (state, { agentId }) => (isKnownAgent(state, agentId) ? null : UNKNOWN),
    store: (_state, { agentId }) => ({ type: 'DEACTIVATE_AGENT', agentId }),
    act(state, { agentId }, effects) {
      deactivate(state, agentId, effects);
      return DONE;
    },
  },
  REACTIVATE_AGENT: {
    check(state, { agentId, cancelsDrain = false }) {
      if (!state.deactivatedAgents.has(agentId)) return { status: 400, body: 'Agent is not deactivated' };
      const draining = state.draining.get(agentId);
      if (draining?.info.state !== 'DRAINING' || cancelsDrain) return null;

      // The drain of a disconnected agent can never complete, so the operator may cancel it.
      if (state.agents.get(agentId)?.link == null) return null;
      return { status: 400, body: 'Agent is still in the DRAINING state' };
    },
    store: (_state, { agentId }) => ({ type: 'REACTIVATE_AGENT', agentId }),
    act(state, { agentId }) {
      if (state.transitions.get(agentId) === 'MARKING_GONE') return MARKING_GONE;
      if (reactivate(state, agentId)) return DONE;
      return { status: 409, body: 'Agent removed while processing the call' };
    },
  },
  MARK_AGENT_GONE: {
    check: (state, { agentId }) => (state.goneAgents.has(agentId) ? null : goneRefusal(state, agentId)),
    act(state, { agentId }, effects, request) {
      if (state.goneAgents.has(agentId)) return DONE;
      markGone(state, agentId, request, effects);
      return null;
    },
  },
  RESOLVE_AGENT: {
    act(state, { agentId, keep, force = false, takesClusterId = false }, effects) {
      const claimants = claimantsOf(state.claimants, agentId, 'refused').map(([, claimant]) => claimant);
      if (claimants.length === 0) return { status: 400, body: `Agent '${agentId}' has no conflict` };
      if (isChanging(state, agentId)) return { status: 503, body: `Agent '${agentId}' is changing its state` };

      const holder = holderOf(state, agentId);
      const matches = claimants.filter((claimant) => namesOf(claimant).includes(keep));

      // If the id's holder is disconnected and a claimant has the IP address in `keep`, the operator is taken to mean
      // the claimant, even if the holder has that address too. This can happen after a machine's disk was restored.
      const isConnected = state.agents.get(agentId)?.link != null;
      const isReplaced = !isConnected && matches.some(({ ip, port }) => keep === ip || keep === hostPort(ip, port));
      const isHolder = keep === LAST_HOLDER || (namesOf(holder).includes(keep) && !isReplaced);
      if (matches.length + Number(isHolder) !== 1) {
        const waiting = claimants.map(({ ip, port }) => hostPort(ip, port)).join(', ');
        const choices = `${waiting} (waiting) and '${LAST_HOLDER}' (${holder.hostname}, as it has last registered)`;
        return { status: 400, body: `'${keep}' does not name exactly one of ${choices}` };
      }

      if (takesClusterId) {
        const id = matches[0]?.otherCluster;
        if (id === undefined) return { status: 400, body: `'${keep}' is not a machine of another cluster` };

        setClusterId(state, id, 'operator', effects);
        return DONE;
      }

      const loss = force ? null : lossOfOnlyCopy(state, agentId, claimants, matches[0]);
      if (loss !== null) return { status: 400, body: `${loss}, or add --force` };

      resolveConflict(state, agentId, matches[0] ?? null, effects);
      return DONE;
    },
  },
};

type Place = Pick<Claimant, 'hostname' | 'ip' | 'port'>;

/**
 * The address of the machine that last registered with this agent id. Its IP address is empty unless the agent is still
 * registered.
 */
function holderOf(state: MasterState, id: AgentId): Place {
  const { hostname = id, port = 0 } = lastInfoOf(state, id) ?? {};
  return { hostname, port, ip: state.agents.get(id)?.ip ?? '' };
}

/**
 * Checks whether keeping the machine `chosen` (by default, the holder of the agent id) could lose a persistent volume.
 * It could if another machine with that id has a volume that the kept one lacks. It also could if the holder is kept
 * while out of contact, and a claimant has volumes. Returns a warning with a safe alternative; null if nothing is at
 * risk.
 */
function lossOfOnlyCopy(
  state: MasterState,
  id: AgentId,
  claimants: readonly Claimant[],
  chosen?: Claimant,
): string | null {
  const agent = state.agents.get(id);
  const holder = { ...holderOf(state, id), volumes: volumesOn(state, id).map((volume) => volume.id) };
  const kept = chosen ?? holder;

  for (const machine of [holder, ...claimants]) {
    const lost = machine.volumes.find((volume) => !kept.volumes.includes(volume));
    if (lost !== undefined)
      return `The machine to keep lacks the volume ${lost}; keep ${printPlace(machine)}, which has it`;
  }

  const isAway = kept === holder && (agent?.link == null || missesPings(agent));
  const present = claimants.find(({ volumes }) => volumes.length > 0);
  if (!isAway || present === undefined) return null;

  const copy = `${printPlace(present)} has the only copy of the volume ${present.volumes[0]!} that is present`;
  return `The machine to keep is not connected, so ${copy}; wait for the machine to return`;
}

function printPlace({ hostname, ip, port }: Place): string {
  return ip === '' ? hostname : `${hostname} (${hostPort(ip, port)})`;
}

function namesOf({ hostname, ip, port }: Place): string[] {
  return [hostname, ip].flatMap((host) => (host === '' ? [] : [host, hostPort(host, port)]));
}

function configOf({ maxGracePeriodMs, markGone: isGone = false }: CallOf<'DRAIN_AGENT'>): DrainConfig {
  return { ...(maxGracePeriodMs === undefined ? {} : { maxGracePeriodMs }), markGone: isGone };
}

function checkDrain(state: MasterState, { agentId }: CallOf<'DRAIN_AGENT'>): CallResult | null {
  const agent = state.agents.get(agentId);
  const machine = agent === undefined ? null : machineOf(state.maintenance, agent.info.hostname, agent.ip);
  if (machine !== null) {
    const where = `is part of a maintenance schedule under Machine ${printMachine(machine.id)}`;
    return { status: 400, body: `Agent ${agentId} ${where}` };
  }
  if (!isKnownAgent(state, agentId)) return UNKNOWN;
  if (state.transitions.get(agentId) === 'MARKING_GONE') return MARKING_GONE;
  return null;
}

function goneRefusal(state: MasterState, id: AgentId): CallResult | null {
  const busy = (what: string): CallResult => ({ status: 503, body: `Agent '${id}' is ${what}` });
  const transition = state.transitions.get(id);
  if (transition === 'MARKING_GONE') return busy('already being transitioned to gone');
  if (transition === 'REMOVING') return busy('being transitioned to removed');
  if (transition === 'MARKING_UNREACHABLE') return busy('being transitioned to unreachable');
  return isKnownAgent(state, id) ? null : { status: 404, body: `Agent '${id}' not found` };
}
