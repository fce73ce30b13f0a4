/** The program `mete executor` for tests, started by the agent's launcher. */
import { runExecutor } from '../../../src/agent/executor/run-executor.js';

process.exit(await runExecutor(process.env));
