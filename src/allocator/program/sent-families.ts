/** Sends the agents' families to the engine. The first time reads all agents, so it waits for stated demand. */
import type { AgentColumns } from '../agents/agent-columns.js';
import { Families, type TieredFamily } from '../agents/families.js';
import { SizeGroups } from '../agents/size-groups.js';
import { grown } from '../engine/grown.js';
import type { Encoding } from './encoding.js';
import type { EngineProgram } from './program.js';

/** The part of the allocator's state used here. */
interface Cluster {
  readonly agents: AgentColumns;
  readonly encoding: Encoding;
  readonly program: EngineProgram;
}

export class SentFamilies {
  /** Whether the engine has ever had a demand to serve. */
  areNeeded = false;
  /** Whether agents have been added, removed or changed since the families were last sent. */
  isStale = true;
  /** Whether the agents had several families when these were last sent. */
  areSeveral = false;
  readonly groups = new SizeGroups();
  /** Whether the engine lacks the family of agents that have not changed themselves. */
  private needsAllAgents = true;
  /** The program to which the families were sent. `sent` has the family that it was given for each agent. */
  private program: EngineProgram | null = null;
  private sent = new Int32Array(0);

  send({ agents, encoding, program }: Cluster): void {
    if (!this.areNeeded || !this.isStale) return;

    if (program !== this.program) {
      this.sent.fill(0);
      this.needsAllAgents = true;
    }
    this.program = program;
    this.isStale = false;

    const changed = this.groups.update(agents);
    const groups = [...this.groups.byKey.values()];
    const families = new Families(groups);
    const cpusKind = encoding.kindIfKnown('cpus');
    const memKind = encoding.kindIfKnown('mem');
    this.areSeveral = families.ratios.length > 1;
    if (!this.areSeveral || cpusKind === undefined || memKind === undefined) {
      program.setFamilies(0, 0, []);
      this.needsAllAgents = true;
      return;
    }

    // A family becomes one engine family for each tier in which it has agents. Number them by tier, then by ratio.
    const count = families.ratios.length;
    const keys = groups.map(({ size }) => families.tierOf(size) * count + families.familyOf(size));
    const usedKeys = [...new Set(keys)].sort((a, b) => a - b);
    const list = usedKeys.map((key): TieredFamily => {
      return { tier: Math.floor(key / count), ratio: families.ratios[key % count]! };
    });

    program.setFamilies(cpusKind, memKind, list);
    groups.forEach((group, at) => {
      const family = usedKeys.indexOf(keys[at]!);
      if (group.family !== null && group.family !== family) this.needsAllAgents = true;
      group.family = family;
    });

    this.sendAgents(program, this.needsAllAgents ? agents.all.members() : changed);
    this.needsAllAgents = false;
  }

  private sendAgents(program: EngineProgram, indexes: Int32Array): void {
    const { ofAgents } = this.groups;
    if (ofAgents.length > this.sent.length) this.sent = grown(Int32Array, this.sent, 2 * ofAgents.length);

    for (const index of indexes) {
      const family = ofAgents[index]?.family ?? null;
      if (family === null || family === this.sent[index]) continue;

      program.setAgentFamily(index, family);
      this.sent[index] = family;
    }
  }
}
