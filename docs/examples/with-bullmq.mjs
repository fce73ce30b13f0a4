/** The program of docs/node/from-bullmq.md with BullMQ. */
import { Queue, QueueEvents, Worker } from 'bullmq';
import { resize } from './resize.mjs';

const connection = { host: '127.0.0.1', port: Number(process.env.REDIS_PORT) };
const queue = new Queue('resize', { connection });
const events = new QueueEvents('resize', { connection, lastEventId: '0' });
const worker = new Worker('resize', ({ data }) => resize(data.photo), { connection, concurrency: 2 });
const options = { attempts: 3 };
const jobs = await Promise.all(['cat.jpg', 'dog.jpg'].map((photo) => queue.add('resize', { photo }, options)));
for (const job of jobs) console.log(await job.waitUntilFinished(events));
await Promise.all([worker.close(), events.close(), queue.close()]);
