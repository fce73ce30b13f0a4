/** Four ways to make thumbnails, two at a time. */
import { Queue, QueueEvents, Worker } from 'bullmq';
import { connect, FairGate, startAgent, startMaster } from 'mete';
import { Piscina } from 'piscina';
import { thumbnail } from './photo.mjs';

/**
 * @typedef {object} Backend
 * @property {(tenant: string, photo: Uint8Array) => Promise<Uint8Array>} run
 * @property {() => Promise<unknown>} close
 */

const NEEDS = { cpus: 1, memMb: 300 };

/** One queue in memory: first come, first served. @returns {Promise<Backend>} */
async function piscina() {
  const pool = new Piscina({ filename: new URL('photo.mjs', import.meta.url).href, minThreads: 2, maxThreads: 2 });
  return { run: (_tenant, photo) => pool.run(photo), close: () => pool.destroy() };
}

/** One queue in Redis, with a worker that has the same threads. Its data is JSON. @returns {Promise<Backend>} */
async function bullmq() {
  const threads = await piscina();
  const connection = { host: '127.0.0.1', port: Number(process.env.REDIS_PORT ?? 6379) };
  const queue = new Queue('thumbnails', { connection });
  const events = new QueueEvents('thumbnails', { connection });
  const worker = new Worker(
    'thumbnails',
    async ({ data }) => {
      return Buffer.from(await threads.run(data.tenant, Buffer.from(data.photo, 'base64'))).toString('base64');
    },
    { connection, concurrency: 2, removeOnComplete: { count: 1000 } },
  );
  // Each job that is waited for is a listener.
  queue.setMaxListeners(0);
  await events.waitUntilReady();
  return {
    async run(tenant, photo) {
      const job = await queue.add('thumbnail', { tenant, photo: Buffer.from(photo).toString('base64') });
      return Buffer.from(await job.waitUntilFinished(events), 'base64');
    },
    close: () => Promise.all([worker.close(), queue.close(), events.close(), threads.close()]),
  };
}

/** The same threads behind a gate. @returns {Promise<Backend>} */
async function gate() {
  const threads = await piscina();
  const fair = new FairGate({ cpus: 2, memMb: 1000 });
  return { run: (tenant, photo) => fair.run(tenant, NEEDS, () => threads.run(tenant, photo)), close: threads.close };
}

/** A role for each tenant. In production, master and agents run on other machines. @returns {Promise<Backend>} */
async function cluster() {
  const master = await startMaster({ port: 0 });
  const agents = await Promise.all([1, 2].map(() => startAgent({ master: master.url, resources: 'cpus:1;mem:500' })));
  const client = await connect(master.url);
  return {
    run: (tenant, photo) => client.run(thumbnail, photo, { ...NEEDS, role: tenant }),
    async close() {
      await client.close();
      await Promise.all(agents.map((agent) => agent.close()));
      await master.close();
    },
  };
}

export const BACKENDS = new Map(Object.entries({ piscina, bullmq, gate, cluster }));
