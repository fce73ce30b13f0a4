/** The program of docs/node/from-bullmq.md with mete. */
import { connect, startAgent, startMaster } from 'mete';
import { resize } from './resize.mjs';

const master = await startMaster({ port: 0 });
const cluster = await connect(master.url);
// There is no stream of events: a call resolves to its result.
const agent = await startAgent({ master: master.url, resources: 'cpus:2;mem:1024' });
const options = { retries: 2, role: 'acme', memMb: 300 };
const jobs = ['cat.jpg', 'dog.jpg'].map((photo) => cluster.run(resize, photo, options));
for (const job of jobs) console.log(await job);
for (const part of [cluster, agent, master]) await part.close();
