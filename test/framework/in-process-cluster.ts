/**
 * A master and agents in this process, with real connections to the framework. Tasks fetch their code and inputs over
 * HTTP and run one at a time between turns of the event loop.
 */
import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import type { Link } from '../../src/base/link.js';
import { createHttpClient, type FetchOptions } from '../../src/platform/http/client.js';
import { pack, unpack } from '../../src/protocol/codec/pack.js';
import { sendable } from '../../src/protocol/codec/sendable.js';
import type { AnyModule } from '../../src/modules/definition.js';
import {
  checkModuleTask,
  INLINE_RESULT_BYTES,
  type ModuleTask,
  type TaskInput,
} from '../../src/modules/module-task.js';
import { decodeFrame, encodeFrame } from '../../src/protocol/codec/codec.js';
import type { Message, SchedulerCall } from '../../src/protocol/messages/messages.js';
import type { AgentId, FrameworkId, OfferId } from '../../src/protocol/schema/schema.js';
import type { TaskInfo, TaskState, TaskStatus } from '../../src/protocol/messages/task.js';
import { chooseTransport } from '../../src/platform/transport/choose-transport.js';

export interface InProcessCluster {
  readonly address: string;
  readonly calls: SchedulerCall['type'][];
  readonly tasks: ModuleTask[];
  readonly agents: Set<string>;
  /** The FrameworkInfo of the last subscription. */
  readonly frameworkName: string;
  /** Closes the connection of the framework, as if the master had restarted. */
  breakLink(): void;
  close(): Promise<void>;
}

export interface ClusterOptions {
  readonly agents?: number;
  readonly cpus?: number;
  /** Whether a task, given by number, fails instead of running. */
  readonly fails?: (taskNumber: number) => boolean;
  /** Uploads results that do not match their checksum. */
  readonly corrupts?: (taskNumber: number) => boolean;
  /** Called at the start of each task, which then runs forever. */
  readonly hangs?: () => void;
  readonly transport?: 'ws' | 'uws';
}

const client = createHttpClient();

async function fetched(url: string, options?: FetchOptions): Promise<Buffer> {
  return buffer((await client.get(url, options)).chunks);
}

async function loadJob(task: ModuleTask, directory: string): Promise<AnyModule> {
  const code = await fetched(task.job.url);
  if (createHash('sha256').update(code).digest('hex') !== task.job.sha256) throw new Error('code of another hash');
  const file = join(directory, `${task.job.sha256}.mjs`);
  await writeFile(file, code);
  return ((await import(pathToFileURL(file).href)) as { default: AnyModule }).default;
}

/** Runs one task like an executor; inputs are read over HTTP in ranges. */
async function runTask(task: ModuleTask, job: AnyModule, corrupt: boolean): Promise<Uint8Array> {
  const texts = new Map<number, Buffer>();
  for (const input of task.inputs) texts.set(input.index, await wholeInput(input));
  const given = await job.run(task.piece, {
    options: task.options as never,
    cancelled: false,
    progress: () => undefined,
    *read(input, from, to) {
      for (let at = from; at < Math.min(to, texts.get(input)!.length); at += 10_000) {
        yield texts.get(input)!.subarray(at, Math.min(at + 10_000, to));
      }
    },
  });
  const part = sendable(given, 'result');
  const bytes = pack(part);
  if (bytes.length <= INLINE_RESULT_BYTES) return pack({ type: 'inline', part, runMs: 1 });
  const sha256 = createHash('sha256').update(bytes).digest('hex');
  const body = Buffer.from(bytes);
  if (corrupt) body[100]! ^= 1;
  await client.put(task.resultUrl, body);
  return pack({ type: 'stored', sha256, bytes: bytes.length, runMs: 1 });
}

async function wholeInput(input: TaskInput): Promise<Buffer> {
  if (input.bytes === 0) return Buffer.alloc(0);
  const middle = input.bytes >> 1;
  const parts = [
    { from: 0, to: middle + 1 },
    { from: middle + 1, to: input.bytes + 100 },
  ];
  if (middle + 1 >= input.bytes) parts.pop();
  return Buffer.concat(await Promise.all(parts.map((range) => fetched(input.url, { range }))));
}

export async function startInProcessCluster(options: ClusterOptions = {}): Promise<InProcessCluster> {
  const { transport } = await chooseTransport(options.transport ?? 'ws');
  const directory = await mkdtemp(join(tmpdir(), 'mete-pocket-'));
  const calls: SchedulerCall['type'][] = [];
  const tasks: ModuleTask[] = [];
  const used = new Set<string>();
  /** The latest status of each task until it is acknowledged. */
  const pending = new Map<string, TaskStatus>();
  let job: Promise<AnyModule> | null = null;
  const free = new Map<string, number>();
  for (let i = 0; i < (options.agents ?? 2); i++) free.set(`agent-${i}`, options.cpus ?? 2);
  const offered = new Set<string>();
  const offers = new Map<string, string>();
  let link: Link | null = null;
  let suppressed = false;
  let frameworkName = '';
  let next = 1;
  let numbers = 0;

  const send = (...messages: Message[]): void => void link?.send(encodeFrame(messages));
  const offerAll = (): void => {
    if (suppressed || link === null) return;
    for (const [agent, cpus] of free) {
      if (cpus < 0.1 || offered.has(agent)) continue;
      const id = `O${next++}` as OfferId;
      offered.add(agent);
      offers.set(id, agent);
      const resources = [
        { name: 'cpus', type: 'SCALAR' as const, scalar: cpus },
        { name: 'mem', type: 'SCALAR' as const, scalar: 4096 },
      ];
      const frameworkId = 'F-1' as FrameworkId;
      send({ type: 'OFFERS', offers: [{ id, frameworkId, agentId: agent as AgentId, hostname: agent, resources }] });
    }
  };
  const update = (info: TaskInfo, state: TaskState, more: { data?: Uint8Array; message?: string } = {}): void => {
    const uuid = new Uint8Array(16).fill(numbers);
    const status: TaskStatus = { taskId: info.taskId, agentId: info.agentId, state, uuid, ...more };
    pending.set(info.taskId, status);
    send({ type: 'UPDATE', status });
  };
  const run = async (info: TaskInfo): Promise<void> => {
    const number = ++numbers;
    const task = checkModuleTask(unpack(info.data!));
    tasks.push(task);
    used.add(info.agentId);
    update(info, 'TASK_RUNNING');
    if (options.hangs !== undefined) return options.hangs();
    try {
      if (options.fails?.(number) === true) throw new Error('bad luck');
      job ??= loadJob(task, directory);
      const data = await runTask(task, await job, options.corrupts?.(number) === true);
      update(info, 'TASK_FINISHED', { data });
    } catch (error) {
      const { stack, message } = error as Error;
      // Like executors: with the stack if the job's code threw.
      update(info, 'TASK_FAILED', { message: stack?.includes(`${task.job.sha256}.mjs`) === true ? stack : message });
    }
    free.set(info.agentId, free.get(info.agentId)! + 1);
    offerAll();
  };
  const called = (call: SchedulerCall): void => {
    calls.push(call.type);
    switch (call.type) {
      case 'SUBSCRIBE':
        frameworkName = call.frameworkInfo.name;
        suppressed = (call.suppressedRoles ?? []).length > 0;
        send({ type: 'SUBSCRIBED', frameworkId: 'F-1' as FrameworkId, heartbeatIntervalSeconds: 15 });
        for (const status of pending.values()) send({ type: 'UPDATE', status });
        offerAll();
        break;
      case 'ACKNOWLEDGE':
        pending.delete(call.taskId);
        break;
      case 'ACCEPT': {
        const agent = offers.get(call.offerIds[0]!)!;
        offered.delete(agent);
        const infos = call.operations!.flatMap((operation) => operation.launch!.taskInfos);
        free.set(agent, free.get(agent)! - infos.length);
        for (const info of infos) void run(info);
        break;
      }
      case 'DECLINE':
        for (const id of call.offerIds) offered.delete(offers.get(id)!);
        break;
      case 'SUPPRESS':
        suppressed = true;
        break;
      case 'REVIVE':
        suppressed = false;
        offerAll();
        break;
      default:
    }
  };
  const listener = await transport.listen({
    host: '127.0.0.1',
    port: 0,
    onLink: (opened) => {
      link = opened;
      return {
        frame: (_from, bytes) => {
          for (const message of decodeFrame(bytes)) called(message as SchedulerCall);
        },
        closed: (gone) => {
          if (link !== gone) return;
          link = null;
          offered.clear();
        },
      };
    },
  });
  return {
    address: `127.0.0.1:${listener.port}`,
    calls,
    tasks,
    agents: used,
    get frameworkName() {
      return frameworkName;
    },
    breakLink: () => link?.close('broken on purpose'),
    close: async () => {
      await listener.close();
      await rm(directory, { recursive: true, force: true });
    },
  };
}
