/**
 * Explanations of waiting frameworks. In random clusters each reason is removed in a fork of the allocator, one after
 * the other, until the agent is offered: a reason that is no obstacle fails the test.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type DemandRequest,
  HierarchicalAllocator,
  parseResources,
  quantitiesFromRecord,
  type Resources,
} from '../../src/index.js';
import type { AllocatorSnapshot } from '../../src/allocator/snapshot/snapshot-format.js';
import { WAIT_REASONS, type WaitReason, type WaitVerdict } from '../../src/allocator/explain/why.js';
import { createRandom, type Random } from '../../src/base/random.js';
import { limitsFromRecord } from '../../src/resources/limits.js';

const ABILITIES = ['GPU_RESOURCES', 'REGION_AWARE', 'REVOCABLE_RESOURCES'];
const ROLES = ['a', 'b', 'b/c', 'd'];
const HOME = { region: 'here', zone: '1' };

function verdictsOf(allocator: HierarchicalAllocator, id: string, roles: readonly string[] = []): WaitVerdict[] {
  return [...allocator.explainWaiting(id, allocator.clockMs, roles)].flat();
}

function verdictOn(allocator: HierarchicalAllocator, id: string, role: string, agentId: string): WaitVerdict {
  return verdictsOf(allocator, id, [role]).find((verdict) => verdict.agentId === agentId)!;
}

function addAgent(allocator: HierarchicalAllocator, random: Random, id: string): void {
  const cpus = random.whole(1, 8);
  const kinds = [`cpus:${cpus}`, `mem:${random.whole(1, 8) * 512}`];
  if (random.chance(0.2)) kinds[0] = `cpus(${random.pick(['a', 'd', 'x'])}):${cpus}`;
  if (random.chance(0.2)) kinds.pop();
  if (random.chance(0.2)) kinds.push('gpus:1');
  allocator.addAgent({
    id,
    total: parseResources(kinds.join(';')),
    attributes: random.chance(0.5) ? [{ name: 'rack', type: 'TEXT', text: 'r1' }] : [],
    domain: random.chance(0.2) ? { region: 'there', zone: '1' } : HOME,
    ...(random.chance(0.1) ? { capabilities: ['HIERARCHICAL_ROLE'] } : {}),
  });
}

function addFramework(allocator: HierarchicalAllocator, random: Random, id: string): void {
  const roles = ROLES.filter(() => random.chance(0.4));
  if (roles.length === 0) roles.push(random.pick(ROLES));
  const role = random.pick(roles);
  const inRack = { selector: { attribute_name: 'rack' }, predicate: { exists: {} } };
  const groups = [{ attribute_constraints: [inRack] }];
  const minimum = { minAllocatable: [quantitiesFromRecord({ cpus: random.whole(1, 6) })] };
  allocator.addFramework({
    id,
    roles,
    capabilities: ['MULTI_ROLE', ...ABILITIES.filter(() => random.chance(0.7))],
    ...(random.chance(0.3) ? { offerFilters: { [role]: minimum } } : {}),
    ...(random.chance(0.3) ? { offerConstraints: { role_constraints: { [role]: { groups } } } } : {}),
    ...(random.chance(0.3) ? { demand: { [role]: [demandOf(random, groups)] } } : {}),
  });
}

function demandOf(random: Random, groups: unknown): DemandRequest {
  const resources = quantitiesFromRecord({ cpus: random.whole(1, 6), mem: 64 });
  const constraints = random.chance(0.3) ? { constraints: { groups } } : {};
  return { resources, count: random.whole(1, 4), ...constraints };
}

/** A cluster after some allocations, of which frameworks have kept, declined or used the offers. */
function randomCluster(random: Random): HierarchicalAllocator {
  const allocator = new HierarchicalAllocator({ engine: 'typescript', domain: HOME, seed: random.whole(1, 999) });
  for (const role of ['a', 'b', 'd']) {
    const limits = limitsFromRecord(random.chance(0.3) ? { cpus: random.whole(0, 8) } : {}, 'limits');
    allocator.updateQuota(role, { guarantees: new Map(), limits });
  }
  if (random.chance(0.4)) {
    const guarantees = quantitiesFromRecord({ cpus: random.whole(1, 20) });
    allocator.updateQuota('idle', { guarantees, limits: new Map() });
  }
  for (let i = random.whole(2, 6); i > 0; i--) addAgent(allocator, random, `agent-${i}`);
  for (let i = random.whole(1, 4); i > 0; i--) addFramework(allocator, random, `framework-${i}`);
  for (let round = 1; round <= 6; round++) {
    for (const { frameworkId, agentId, role, resources } of allocator.allocate(round * 1000).offers) {
      if (random.chance(0.2)) continue;
      const used = random.chance(0.5) ? parseResources(`cpus:${random.whole(1, 3)}`) : null;
      const left = used === null || !resources.contains(used) ? resources : resources.minus(used);
      allocator.recoverResources(frameworkId, agentId, role, left, { refuseSeconds: random.pick([0, 5, 60, 600]) });
    }
  }
  const { agents } = allocator.list();
  if (random.chance(0.3)) allocator.deactivateAgent(random.pick(agents));
  if (random.chance(0.1)) allocator.updateWhitelist(agents.slice(1));
  return allocator;
}

/** A copy of the allocator with a changed snapshot. */
function changed(
  allocator: HierarchicalAllocator,
  change: (snapshot: AllocatorSnapshot) => void,
): HierarchicalAllocator {
  const snapshot = allocator.snapshot();
  change(snapshot);
  return HierarchicalAllocator.restore(snapshot, { engine: 'typescript', domain: HOME });
}

function unreservedOf(total: Resources): Resources {
  return parseResources([...total.scalarQuantities()].map(([name, milli]) => `${name}:${milli / 1000}`).join(';'));
}

type Removal = () => HierarchicalAllocator | void;

/** Removes what a reason names, and nothing else. */
function remove(allocator: HierarchicalAllocator, id: string, verdict: WaitVerdict): HierarchicalAllocator {
  const { agentId, role } = verdict;
  const top = role.split('/')[0]!;
  const framework = (snapshot: AllocatorSnapshot): AllocatorSnapshot['frameworks'][0] => {
    return snapshot.frameworks.find((one) => one.id === id)!;
  };
  const fork = allocator.fork();
  const removals: Readonly<Record<Exclude<WaitReason, 'next' | 'gang' | 'planned'>, Removal>> = {
    refused: () =>
      changed(fork, (snapshot) => {
        const isCause = (one: AllocatorSnapshot['filters'][0]): boolean => {
          return one.frameworkId === id && one.agentId === agentId && one.role === role;
        };
        const latestMs = Math.max(...snapshot.filters.filter(isCause).map((one) => one.deadlineMs));
        assert.ok(verdict.untilMs !== null && verdict.untilMs <= latestMs);
        snapshot.filters = snapshot.filters.filter((one) => !isCause(one));
      }),
    minimum: () => changed(fork, (snapshot) => void (framework(snapshot).minimums[role] = [])),
    demand: () => fork.setDemand(id, role, null),
    met: () => fork.setDemand(id, role, null),
    limit: () => fork.updateQuota(top, { guarantees: fork.role(top).guarantees, limits: new Map() }),
    guarantees: () => {
      for (const name of ['a', 'b', 'd', 'idle']) {
        fork.updateQuota(name, { guarantees: new Map(), limits: fork.role(name).limits });
      }
    },
    reserved: () => fork.updateAgent(agentId, { total: unreservedOf(fork.agent(agentId).total) }),
    constraints: () => changed(fork, (snapshot) => void (framework(snapshot).constraints = {})),
    capability: () => {
      assert.ok(verdict.capability !== null);
      if (['MULTI_ROLE', 'HIERARCHICAL_ROLE'].includes(verdict.capability)) {
        return fork.updateAgent(agentId, { capabilities: ['MULTI_ROLE', 'HIERARCHICAL_ROLE'] });
      }
      return changed(fork, (snapshot) => void framework(snapshot).capabilities.push(verdict.capability!));
    },
    used: () => {
      for (const held of fork.agent(agentId).held) {
        fork.recoverResources(held.frameworkId, agentId, held.role, held.resources);
      }
    },
    inactive: () => {
      fork.activateAgent(agentId);
      fork.updateWhitelist(null);
    },
  };
  assert.ok(verdict.reason !== 'next' && verdict.reason !== 'gang' && verdict.reason !== 'planned');
  return removals[verdict.reason]() ?? fork;
}

test('each reason is an obstacle: without all that are named the agent is offered', () => {
  const seen = new Map<WaitReason, number>();
  for (let seed = 1; seed <= 60; seed++) {
    const allocator = randomCluster(createRandom(seed));
    for (const id of allocator.list().frameworks) {
      const before = JSON.stringify(allocator.snapshot());
      const all = verdictsOf(allocator, id);
      assert.equal(JSON.stringify(allocator.snapshot()), before, 'the allocator is unchanged');
      assert.deepEqual(
        all.map(({ agentId }) => agentId),
        allocator.list().agents,
      );
      for (const { agentId, role } of all) {
        let fork = allocator;
        const removed: string[] = [];
        let verdict = verdictOn(fork, id, role, agentId);
        for (; verdict.reason !== 'next'; verdict = verdictOn(fork, id, role, agentId)) {
          const { reason } = verdict;
          const obstacle = verdict.capability ?? reason;
          assert.ok(!removed.includes(obstacle), `seed ${seed}, ${id} on ${agentId}: ${removed.join()}, ${obstacle}`);
          removed.push(obstacle);
          seen.set(reason, (seen.get(reason) ?? 0) + 1);
          fork = remove(fork, id, verdict);
        }
        const alone = fork.fork();
        for (const other of alone.list().frameworks) if (other !== id) alone.suppressOffers(other);
        const others = alone.framework(id).roles.filter((name) => name !== role);
        if (others.length > 0) alone.suppressOffers(id, others);
        // A stated demand needs only some of the agents.
        for (const other of alone.list().agents) if (other !== agentId) alone.deactivateAgent(other);
        const { offers } = alone.allocate(alone.clockMs);
        const isOffered = offers.some((offer) => offer.agentId === agentId && offer.role === role);
        assert.ok(isOffered, `seed ${seed}, ${id} on ${agentId}: not offered without ${removed.join(', ')}`);
      }
    }
  }
  // No request here states a duration; test/master/plan.test.ts has `planned`.
  const obstacles = WAIT_REASONS.filter((reason) => !['next', 'gang', 'planned'].includes(reason));
  assert.deepEqual(
    obstacles.filter((reason) => (seen.get(reason) ?? 0) < 3),
    [],
  );
});

test('a filter that a late run still sees is the reason', () => {
  const allocator = new HierarchicalAllocator();
  allocator.addAgent({ id: 'a', total: parseResources('cpus:4;mem:4096') });
  allocator.addFramework({ id: 'f', roles: ['r'] });
  allocator.recoverOffers(allocator.run(0).offers, { refuseSeconds: 5 });
  const reasonAt = (atMs) => [...allocator.explainWaiting('f', atMs)].flat()[0].reason;

  assert.deepEqual([reasonAt(60_000), allocator.run(60_000).offers.length], ['refused', 0]);
  assert.deepEqual([reasonAt(61_000), allocator.run(61_000).offers.length], ['next', 1]);
});
