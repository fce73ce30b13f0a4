/** A cluster inside one program: see docs/node/in-process.md. */
import { EventEmitter, once } from 'node:events';
import { startAgent, startMaster } from 'mete';

const events = new EventEmitter();
const master = await startMaster({ port: 0, onEvent: ({ type, body }) => events.emit(type, body) });
const registered = once(events, 'AGENT_ADDED');
const agent = await startAgent({ master: master.url, resources: 'cpus:4;mem:8192' });
await registered;

const response = await fetch(`${master.url}/slaves`);
const { slaves } = (await response.json()) as { slaves: { resources: { cpus: number; mem: number } }[] };
for (const { resources } of slaves) console.log(`an agent with ${resources.cpus} cpus and ${resources.mem} MB`);

await agent.close();
await master.close();
