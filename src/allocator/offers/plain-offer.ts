/**
 * Constructs offers that equal object literals. V8 allocates the objects of a literal in the old generation once it has
 * seen them survive, as the offers of a large run do. Dead offers would then keep their resources alive until a full
 * collection: with 10,000 agents, the process would be half as large again. V8 does not do this for a constructor.
 */
import type { Resources } from '../../resources/resources.js';
import type { AllocatorOffer } from '../model.js';

type Writable = { -readonly [Key in keyof AllocatorOffer]: AllocatorOffer[Key] };

function construct(this: Writable, frameworkId: string, role: string, agentId: string, resources: Resources): void {
  this.frameworkId = frameworkId;
  this.role = role;
  this.agentId = agentId;
  this.resources = resources;
  this.unavailability = null;
}
construct.prototype = Object.prototype;

export const PlainOffer = construct as unknown as new (...fields: Parameters<typeof construct>) => AllocatorOffer;
