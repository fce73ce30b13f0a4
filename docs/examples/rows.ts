/**
 * The allocator's batch interface: 10,000 agents in one call, and their offers as rows.
 * Run it with: node --import tsx docs/examples/rows.ts
 */
import { HierarchicalAllocator, parseResources } from 'mete/allocator';

const allocator = new HierarchicalAllocator();
allocator.addFramework({ id: 'web', roles: ['prod'], capabilities: ['MULTI_ROLE'] });
allocator.addFramework({ id: 'batch', roles: ['dev'], capabilities: ['MULTI_ROLE'] });
const ids = Array.from({ length: 10_000 }, (_, i) => `a${i}`);
allocator.addAgents({ ids, total: parseResources('cpus:8;mem:8192') });

// web declines its offers for a minute; batch keeps its own.
const offers = allocator.runRows(0);
const declined: number[] = [];
for (let row = 0; row < offers.count; row++) if (offers.frameworkId(row) === 'web') declined.push(row);
allocator.recoverRows(offers, declined, { refuseSeconds: 60 });
console.log(`${offers.count} offers, ${declined.length} declined`);

const next = allocator.runRows(1000);
console.log(`a second later: ${next.count} offers, the first to ${next.frameworkId(0)}`);

allocator.updateAgents(ids.slice(0, 100), { total: parseResources('cpus:16;mem:8192') });
const grown = allocator.runRows(1000);
console.log(`after the update: ${grown.count} offers of ${grown.resources(0).toString()}`);
allocator.close();
