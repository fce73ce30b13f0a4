/** Two tenants share one process: see docs/node/fair-gate.md. */
import { setTimeout } from 'node:timers/promises';
import { FairGate } from 'mete';

const gate = new FairGate({ cpus: 2, memMb: 1000 });
const finished: string[] = [];

async function convert(tenant: string, photo: number): Promise<void> {
  await gate.run(tenant, { cpus: 1, memMb: 300 }, () => setTimeout(10));
  finished.push(`${tenant} ${photo}`);
}

const greedy = Array.from({ length: 100 }, (_, photo) => convert('greedy', photo));
await convert('quiet', 0);
console.log(`quiet waited for ${finished.length - 1} of 100 photos`);
await Promise.all(greedy);
