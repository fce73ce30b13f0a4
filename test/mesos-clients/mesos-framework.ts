/** The unmodified npm package mesos-framework 0.5.3, with types for the parts used by the tests. */
import { type EventEmitter, once } from 'node:events';
import http, { type ClientRequest } from 'node:http';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { TestCluster } from '../agent/shell/cluster.js';

await import(new URL('../../docs/examples/one-record-per-event.mjs', import.meta.url).href);

type Json = Readonly<Record<string, unknown>>;
type Make = new (...fields: unknown[]) => object;

export interface Id {
  readonly value: string;
}

export interface Task {
  readonly taskId: string;
  readonly runtimeInfo: { readonly agentId: string; readonly executorId: string; readonly state: string };
}

export interface Status {
  readonly task_id: Id;
  readonly agent_id?: Id;
  readonly executor_id?: Id;
  readonly state: string;
  readonly reason?: string;
  readonly uuid?: string;
  readonly data?: string;
}

export interface Offer {
  readonly id: Id;
  readonly agent_id: Id;
}

export interface MesosScheduler extends EventEmitter {
  frameworkId: string | null;
  readonly mesosStreamId: string | null;
  readonly options: { readonly masterUrl: string; readonly port: number | string };
  readonly launchedTasks: readonly Task[];
  readonly httpRequest: ClientRequest;
  subscribe(): void;
  accept(offers: readonly Id[], operations: readonly object[], filters: object | null): void;
  revive(): void;
  teardown(): void;
  kill(taskId: string, agentId: string): void;
  reconcile(taskId?: string, agentId?: string): void;
  message(agentId: string, executorId: string, data: string): void;
}

// The package leaves a timeout handler on the connection of a subscription. Since Node 19 that connection may become
// idle in a pool, where the handler runs after 5 seconds and sends a request without an error handler.
http.globalAgent = new http.Agent({ keepAlive: false });

const library = createRequire(import.meta.url)('mesos-framework') as {
  readonly Scheduler: new (options: Json) => MesosScheduler;
  readonly Mesos: { getMesos(): { readonly CommandInfo: Make } };
};

const { CommandInfo } = library.Mesos.getMesos();

const EXECUTOR_PROGRAM = fileURLToPath(new URL('mesos-framework-executor.mjs', import.meta.url));

/** Instances of a shell command as task. */
export function command(text: string, instances = 1): Json {
  // positional parameters: URIs, environment, shell, value, arguments, user
  const commandInfo = new CommandInfo(null, null, true, text, null, null);
  return { instances, commandInfo, resources: { cpus: 0.1, mem: 32, ports: 1, disk: 0 } };
}

const amount = (name: string, value: number): object => ({ name, type: 'SCALAR', scalar: { value } });

/** Launches tasks on one executor, whose program uses the package. */
export function launch(offer: Offer, executorId: string, taskIds: readonly string[]): object {
  const value = `exec '${process.execPath}' '${EXECUTOR_PROGRAM}'`;
  const resources = [amount('cpus', 0.1), amount('mem', 32)];
  const executor = { executor_id: { value: executorId }, name: executorId, command: { shell: true, value }, resources };
  const taskInfos = taskIds.map((id) => {
    return { name: id, task_id: { value: id }, agent_id: offer.agent_id, resources, executor };
  });
  return { type: 'LAUNCH', launch: { task_infos: taskInfos } };
}

export interface Heard {
  readonly scheduler: MesosScheduler;
  /** In order of arrival. */
  readonly statuses: readonly Status[];
  readonly messages: readonly string[];
  /** Errors reported by the package. */
  readonly errors: readonly string[];
  /** Waits for the next status of this kind that was not returned before. */
  status(is: (status: Status) => boolean): Promise<Status>;
}

/** Starts a scheduler; it subscribes unless `options` prevent that. */
export async function startScheduler(cluster: TestCluster, options: Json, frameworkId?: string): Promise<Heard> {
  const [masterUrl, port] = cluster.master.address.split(':');
  const logging = { level: 'none', path: cluster.root, fileName: 'mesos-framework.log' };
  const backoff = { masterConnectionTimeout: 1000, exponentialBackoffMinimum: 0.01 };
  const scheduler = new library.Scheduler({ masterUrl, port, logging, frameworkName: 'npm', ...backoff, ...options });
  if (frameworkId !== undefined) scheduler.frameworkId = frameworkId;
  const statuses: Status[] = [];
  const unread: Status[] = [];
  const messages: string[] = [];
  const errors: string[] = [];
  scheduler.on('update', ({ status }: { status: Status }) => {
    statuses.push(status);
    unread.push(status);
    scheduler.emit('heard');
  });
  scheduler.on('message', ({ data }: { data: string }) => messages.push(data));
  scheduler.on('error', (error: string | Error) => errors.push(typeof error === 'string' ? error : error.message));
  // Unused resources of an ACCEPT are declined for five seconds, and the package launches only every second waiting
  // task.
  scheduler.on('sent_accept', () => scheduler.revive());
  await once(scheduler, 'ready');
  const subscribed = once(scheduler, 'subscribed');
  scheduler.subscribe();
  await subscribed;
  return {
    scheduler,
    statuses,
    messages,
    errors,
    async status(is) {
      for (;;) {
        const at = unread.findIndex(is);
        if (at >= 0) return unread.splice(at, 1)[0]!;
        await once(scheduler, 'heard');
      }
    },
  };
}

/** Ends a scheduler like a killed process, since the package would otherwise resubscribe. */
export function crash({ scheduler }: Heard): void {
  scheduler.subscribe = () => undefined;
  scheduler.httpRequest.destroy();
}
