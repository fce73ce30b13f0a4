/**
 * An agent in its own process that kills itself (SIGKILL) before the n-th step of its turns: `agent-child WORKDIR
 * MASTER EXECUTOR PORT N`; 0 disables that. It writes its steps and its address to standard output.
 */
import { startAgent } from '../../../src/agent/shell/start-agent.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { wsTransport } from '../../../src/platform/transport/ws-transport.js';

const [workDir = '', master = '', executor = '', port = '0', dieAt = '0'] = process.argv.slice(2);
let steps = 0;

const { address } = await startAgent({
  host: '127.0.0.1',
  port: Number(port),
  master,
  workDir,
  runtimeDir: `${workDir}-runtime`,
  resources: parseResources('cpus:4;mem:1024;disk:10;ports:[]'),
  transport: wsTransport,
  program: { execPath: process.execPath, args: [executor] },
  core: { version: '1.11.0', registrationBackoffMs: 300, statusUpdateRetryMinMs: 200, statusUpdateRetryMaxMs: 200 },
  version: '0',
  log: () => undefined,
  onDefect: (error) => {
    throw error;
  },
  onStep: (step) => {
    if (step === 'Log') return;
    steps++;
    process.stdout.write(`${steps} ${step}\n`);
    if (steps === Number(dieAt)) process.kill(process.pid, 'SIGKILL');
  },
});
process.stdout.write(`listens ${address}\n`);
