/** A program for tests: runs a job without work on a cluster whose master is elected. Then nothing keeps it alive. */
import { runJob } from '../../src/framework/modules/shell/run-job.js';

const outcome = await runJob({ job: 'wordcount', inputs: [], masters: ['zk://127.0.0.1:9/mete'] });
console.log(outcome.status);
