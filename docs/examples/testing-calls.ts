/** The second example of docs/node/testing.md. */
import { testCluster } from 'mete/testing';
import { resize } from './resize.mjs';

const cluster = await testCluster({ agents: 2, resources: 'cpus:1;mem:1024', task: () => ({ runs: '1m' }) });
const client = await cluster.connect();

cluster.loseAgent(1, { after: '3s' });
for await (const small of client.map(resize, ['cat.jpg', 'dog.jpg'])) console.log(small);
console.log(`done after ${Math.floor(cluster.nowMs / 60_000)} virtual minutes`);
