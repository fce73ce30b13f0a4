/** A BullMQ worker behind a FairGate: see docs/node/fair-gate.md. */
import { Worker } from 'bullmq';
import { FairGate } from 'mete';
import { resize } from './resize.mjs';

const gate = new FairGate({ cpus: 2, memMb: 1000 });
const port = Number(process.env.REDIS_PORT ?? 6379);

// BullMQ starts jobs in the order of the queue. The gate sees many of them and chooses the next one fairly.
export const worker = new Worker(
  'photos',
  ({ data }) => gate.run(data.tenant, { cpus: 1, memMb: 300 }, () => resize(data.photo)),
  { connection: { host: '127.0.0.1', port }, concurrency: 1000 },
);
