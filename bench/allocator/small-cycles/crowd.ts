/** An engine with many clients, of which the last in the order asks for offers. */
import { type EngineFactory, GRANT_STRIDE, GrantField } from '../../../src/allocator/engine/engine.js';
import { NodeState } from '../../../src/allocator/engine/opcodes.js';
import { EngineProgram } from '../../../src/allocator/program/program.js';

/** The state of the other clients. In a full cluster they have room, and all agents but one are below the minimum. */
export const SITUATIONS = ['no room', 'full cluster', 'met demand', 'suppressed'] as const;
export type Situation = (typeof SITUATIONS)[number];

/** The asking client gets room for 8 grants, room for a named agent, or an overdraft for it. */
export const CYCLES = ['8 grants', 'named', 'overdraft'] as const;
export type SmallCycle = (typeof CYCLES)[number];

export type CrowdSize = Readonly<Record<'agents' | 'frameworks' | 'roles', number>>;

const SORTERS = { randomRoles: false, randomFrameworks: false, hierarchicalRoles: false };
const ASKING = 0;
const FREE_AGENT = 0;
const ROOM = 8;

/** Cpus and memory. */
const WHOLE = [16_000, 64_000];

/** Values in packed form: the whole agent, and a rest of memory. */
const PACKED_WHOLE = Float64Array.of(4, 0, 16_000, 1, 64_000);
const PACKED_REST = Float64Array.of(2, 1, 10);
const MINIMUM = [[0, 1000]] as const;
const MET_DEMAND = [{ constraint: -1, wanted: 0, needs: [{ name: 'cpus', amountMilli: 1000 }] }];
const KINDS = { kindIfKnown: () => 0 };

export class Crowd {
  readonly program: EngineProgram;
  private run = 0;

  constructor(factory: EngineFactory, size: CrowdSize, situation: Situation) {
    const program = new EngineProgram(factory({ kinds: 2, seed: 1, incremental: true, ...SORTERS }));
    this.program = program;
    program.setTotals(WHOLE.map((amount) => amount * size.agents));
    program.setMinimum(0, [MINIMUM]);
    program.setMaxHashed(64);
    this.addClients(size, situation);
    for (const kind of [0, 1]) program.defineDescriptor(kind, { kind, flags: 0, role: -1, unit: 1, key: [kind] });

    for (let agent = 0; agent < size.agents; agent++) {
      program.setAgent(agent, agent + 1, true, 0);
      program.setAgentTotals(situation === 'full cluster' && agent !== FREE_AGENT ? PACKED_REST : PACKED_WHOLE, [
        agent,
      ]);
    }
    this.cycle('8 grants');
  }

  /** Runs a cycle, and returns its offers to the engine. The result is their number. */
  cycle(kind: SmallCycle): number {
    const { program } = this;
    const { engine } = program;
    if (kind === 'overdraft') {
      program.setOverdraft(ASKING, 1);
      program.allowOverdraft();
    } else {
      program.setRoom(ASKING, ROOM);
    }
    if (kind !== '8 grants') program.nameAgent(FREE_AGENT);

    const count = program.cycle(++this.run, kind === '8 grants');
    program.stageValue(PACKED_WHOLE, 0);
    for (let at = 0; at < count * GRANT_STRIDE; at += GRANT_STRIDE) {
      program.stageReturn(engine.grants[at + GrantField.CLIENT]!, engine.grants[at + GrantField.AGENT]!, 0, false);
    }
    program.release(false);
    program.setRoom(ASKING, 0);
    return count;
  }

  private addClients({ frameworks, roles }: CrowdSize, situation: Situation): void {
    const { program } = this;
    const leafOf = (role: number): number => 1 + 2 * role;
    const rootOf = (role: number): number => 2 + 2 * role;
    program.addNode(0, -1, 0, NodeState.INTERNAL, 1);
    for (let role = 0; role < roles; role++) {
      program.addNode(leafOf(role), 0, role, NodeState.ACTIVE, 1);
      program.addNode(rootOf(role), -1, 0, NodeState.INTERNAL, 1);
      program.setRole(role, leafOf(role), rootOf(role), -1, role);
    }

    for (let client = 0; client < frameworks; client++) {
      const node = 1 + 2 * roles + client;
      program.addNode(node, rootOf(client % roles), client, NodeState.ACTIVE, 1);
      program.setClient(client, node, client % roles, 0, 0, 0, -1);

      if (client === ASKING) program.hold(client, 1, 1, WHOLE, WHOLE);
      else if (situation === 'no room') program.setRoom(client, 0);
      else if (situation === 'met demand') program.setDemand(client, MET_DEMAND, KINDS);
      else if (situation === 'suppressed') program.setNodeState(node, NodeState.INACTIVE);
    }
  }
}
