/** Launches and ends tasks through the batch interface. */
import { HierarchicalAllocator, parseResources } from 'mete/allocator';

const allocator = new HierarchicalAllocator();
allocator.addFramework({ id: 'web', roles: ['prod'], capabilities: ['MULTI_ROLE'] });
allocator.addAgents({ ids: ['a0'], total: parseResources('cpus:8;mem:8192;ports:[8000-8999]') });
const size = parseResources('cpus:2;mem:1024');

// Two tasks start on the first row. All that they leave of the offers returns.
const offers = allocator.runRows(0);
console.log(`fits: ${offers.contains(0, size, 8080)}`);
allocator.answerRows(offers, null, { rows: [0, 0], resources: [size, size], ports: [8080, 8081] });

// The first task ends.
allocator.releaseTasks({ frameworkIds: ['web'], agentIds: ['a0'], roles: ['prod'], resources: [size], ports: [8080] });
console.log(`next offer: ${allocator.runRows(1000).resources(0).toString()}`);
allocator.close();
