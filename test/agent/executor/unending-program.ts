/** A program whose shutdown never ends, as when the kernel cannot end a task. It prints a line when it runs. */
import { onStopSignals } from '../../../src/agent/executor/stop-signals.js';

setInterval(() => undefined, 1000);
onStopSignals((name) => process.stdout.write(`${name}\n`), 100);
process.stdout.write('ready\n');
