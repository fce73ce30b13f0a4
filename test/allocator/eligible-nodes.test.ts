/** A cycle skips the roles and clients that constraints or reservations rule out, and makes the offers of a full one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { FrameworkOptions } from '../../src/allocator/model.js';
import type { AllocatorOptions } from '../../src/allocator/state.js';
import { parseAttributes } from '../../src/resources/attributes.js';
import { ENGINES } from './engines.js';
import { res } from './fixtures.js';

const TASK = res('cpus:1;mem:128');

function team(i: number): string {
  return `org${i % 5}/team${i % 40}`;
}

function inRack(id: string, role: string, rack: number): FrameworkOptions {
  const constraint = { selector: { attribute_name: 'rack' }, predicate: { text_equals: { value: `r${rack}` } } };
  const offerConstraints = { role_constraints: { [role]: { groups: [{ attribute_constraints: [constraint] }] } } };
  return { id, roles: [role], capabilities: ['MULTI_ROLE'], offerConstraints };
}

/** The offers of some rounds. Between them, frameworks move to other racks, and one loses its constraints. */
function play(options: AllocatorOptions, racks: number): string[] {
  const allocator = new HierarchicalAllocator(options);
  for (let i = 0; i < 300; i++) allocator.addFramework(inRack(`f${i}`, team(i), i % racks));
  for (let i = 0; i < 60; i++) {
    const role = i % 3 === 0 ? `org${i % 5}` : team(i);
    const total = res(`${i % 4 === 0 ? '' : 'cpus:4;mem:1024;'}cpus(${role}):2;mem(${role}):512`);
    allocator.addAgent({ id: `a${i}`, total, attributes: parseAttributes(`rack:r${(7 * i) % racks}`) });
  }

  const lines: string[] = [];
  for (let round = 0; round < 6; round++) {
    for (const offer of allocator.run(1000 * round).offers) {
      lines.push(`${round} ${offer.frameworkId} ${offer.agentId} ${offer.resources.toString()}`);
      allocator.answerOffer(offer, offer.resources.contains(TASK) ? [TASK] : [], { refuseSeconds: 2 });
    }

    const { id, ...moved } = inRack(`f${round}`, team(round), (round + 7) % racks);
    allocator.updateFramework(id, round === 3 ? { ...moved, offerConstraints: {} } : moved);
    allocator.addFramework(inRack(`late${round}`, `${team(round)}/below`, (7 * round) % racks));
  }
  allocator.close();
  return lines;
}

for (const { name, factory: engine } of ENGINES) {
  test(`few or many different constraints and reservations give the offers of a full cycle (${name})`, () => {
    for (const racks of [3, 50, 300]) {
      for (const roleSorter of ['drf', 'random'] as const) {
        const offers = play({ engine, roleSorter }, racks);
        assert.ok(offers.length > 50, `${offers.length} offers`);
        assert.deepEqual(offers, play({ engine, roleSorter, incremental: false }, racks));
      }
    }
  });

  test(`a cycle asks no client of a role whose constraints all exclude the agent (${name})`, () => {
    const checksWith = (frameworks: number): number => {
      const allocator = new HierarchicalAllocator({ engine });
      for (let i = 0; i < frameworks; i++) allocator.addFramework(inRack(`f${i}`, team(i), i % 7));
      allocator.addFramework(inRack('last', 'z', 7));
      for (let i = 0; i < 100; i++) {
        allocator.addAgent({ id: `a${i}`, total: res('cpus:4;mem:1024'), attributes: parseAttributes('rack:r7') });
      }

      assert.equal(allocator.run(0).offers.length, 100);
      const { clientChecks } = allocator.counters();
      allocator.close();
      return clientChecks;
    };
    assert.equal(checksWith(400), checksWith(40));
  });
}
