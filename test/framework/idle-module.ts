/** A program for tests: runs a job without work on a cluster whose master is elected. Then nothing keeps it alive. */
import { runModule } from '../../src/framework/modules/shell/run-module.js';

const outcome = await runModule({ module: 'wordcount', inputs: [], masters: ['zk://127.0.0.1:9/mete'] });
console.log(outcome.status);
