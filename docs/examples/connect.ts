/** A program that uses a cluster: see docs/node/connect.md. */
import { connect } from 'mete';
import { resize } from './resize.mjs';

const cluster = await connect({ local: true });

console.log(await cluster.run(resize, 'cat.jpg', { memMb: 100, timeout: '1m' }));
for await (const small of cluster.map(resize, ['dog.jpg', 'cow.jpg'])) console.log(small);

const { stdout, exitCode } = await cluster.exec('wc -l < docs/examples/resize.mjs', { files: ['docs/examples'] });
console.log(`${stdout.trim()} lines, exit code ${exitCode}`);

await cluster.close();
