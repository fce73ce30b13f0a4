/**
 * The allocator as a library: two agents, two frameworks, one refusal.
 * Run it with: node --import tsx docs/examples/library.ts
 */
import { HierarchicalAllocator, parseResources } from 'mete';

const allocator = new HierarchicalAllocator();
allocator.addAgent({ id: 'a1', total: parseResources('cpus:4;mem:4096;ports:[31000-32000]') });
allocator.addAgent({ id: 'a2', total: parseResources('cpus:8;mem:8192') });
allocator.addFramework({ id: 'web', roles: ['prod'], capabilities: ['MULTI_ROLE'] });
allocator.addFramework({ id: 'batch', roles: ['dev'], capabilities: ['MULTI_ROLE'] });

for (const offer of allocator.run(0).offers) {
  console.log(`${offer.frameworkId} is offered ${offer.resources.toString()} on ${offer.agentId}`);
  // Each framework launches a task of one cpu and declines the rest for 10 s.
  allocator.answerOffer(offer, [parseResources('cpus:1;mem:512')], { refuseSeconds: 10 });
}
for (const offer of allocator.run(1000).offers) {
  console.log(`a second later: ${offer.frameworkId} is offered ${offer.resources.toString()} on ${offer.agentId}`);
}
allocator.close();
