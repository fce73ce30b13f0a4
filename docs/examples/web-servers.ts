/**
 * A framework that keeps three web servers running, each in a container with a port and a volume.
 * Run it with: node --import tsx docs/examples/web-servers.ts 127.0.0.1:5050 busybox:1.36
 */
import { type OfferMessage, type Scheduler, SchedulerDriver, type TaskInfo } from 'mete';

const [master = '127.0.0.1:5050', image = 'busybox:1.36'] = process.argv.slice(2);
const WANTED = 3;
const CPUS = 0.1;
const MEM = 32;
const ENDED = ['TASK_FINISHED', 'TASK_FAILED', 'TASK_KILLED', 'TASK_LOST', 'TASK_ERROR', 'TASK_GONE', 'TASK_DROPPED'];

/** The address of each server by the id of its task. */
const servers = new Map<string, string>();
let started = 0;

/** The offered ports, up to a number. */
function portsIn({ resources }: OfferMessage, most: number): number[] {
  const ranges = resources.flatMap((resource) => (resource.name === 'ports' ? (resource.ranges ?? []) : []));
  const ports = ranges.flatMap(({ begin, end }) => Array.from({ length: end - begin + 1 }, (_, i) => begin + i));
  return ports.slice(0, most);
}

function serverOn({ agentId }: OfferMessage, port: number): TaskInfo {
  const name = `web-${++started}`;
  return {
    name,
    taskId: name as never,
    agentId,
    resources: [
      { name: 'cpus', type: 'SCALAR', scalar: CPUS },
      { name: 'mem', type: 'SCALAR', scalar: MEM },
      { name: 'ports', type: 'RANGES', ranges: [{ begin: port, end: port }] },
    ],
    container: {
      type: 'MESOS',
      mesos: { image: { type: 'DOCKER', docker: { name: image } } },
      // The directory `www` of the sandbox. An absolute host path is one of the agent, which it has to allow.
      volumes: [{ containerPath: '/www', hostPath: 'www', mode: 'RW' }],
    },
    command: { value: `echo "hello from ${name}" > /www/index.html; exec httpd -f -p ${port} -h /www` },
    healthCheck: { type: 'HTTP', http: { port, path: '/' }, delaySeconds: 0, intervalSeconds: 1 },
  };
}

const scheduler: Scheduler = {
  resourceOffers(driver, offers) {
    for (const offer of offers) {
      const tasks = portsIn(offer, WANTED - servers.size).map((port) => {
        const task = serverOn(offer, port);
        servers.set(task.taskId, `${offer.hostname}:${port}`);
        return task;
      });
      if (tasks.length > 0) driver.launchTasks([offer.id], tasks);
      else driver.declineOffer(offer.id);
    }
    if (servers.size === WANTED) driver.suppressOffers();
  },
  statusUpdate(driver, { taskId, state, healthy, message = '' }) {
    if (healthy === true) console.log(`${taskId} serves http://${servers.get(taskId)}`);
    if (!ENDED.includes(state)) return;
    console.log(`${taskId} ended: ${message}`);
    // The next offer replaces it.
    servers.delete(taskId);
    driver.reviveOffers();
  },
};

const frameworkInfo = { user: process.env['USER'] ?? 'root', name: 'web servers' };
const driver = new SchedulerDriver(scheduler, { masters: [master], frameworkInfo });
process.on('SIGTERM', () => driver.stop()).on('SIGINT', () => driver.stop());
const { error } = await driver.run();
if (error !== null) throw new Error(error);
