/**
 * Keeps the content of secrets out of the state of masters and agents, and so out of journals, checkpoints, logs, HTTP
 * responses and the web UI. A received secret gets empty data, and its content is kept beside it: `hideSecrets`. It is
 * added again only in messages to the next process: `mapSecrets` with `revealed`. The garbage collector frees it with
 * the message.
 */
import type { CommandInfo } from './common.js';
import type { ContainerInfo } from './container.js';
import type { Message } from './messages.js';
import type { Secret } from './secret.js';
import type { ExecutorInfo, TaskInfo } from './task.js';

/** The name of a secret of an agent may contain slashes; it cannot leave the directory of secrets. */
export const SECRET_NAME = /^(?!.*(?:^|\/)\.{1,2}(?:\/|$))[\w.@-]+(?:\/[\w.@-]+)*$/;
export const SECRET_NAME_HINT = 'use letters, digits, and . _ - @ between slashes';

const contents = new WeakMap<Uint8Array, Uint8Array>();

type Visit = (secret: Secret) => void;

function visitCommand(command: CommandInfo | undefined, visit: Visit): void {
  const variables = command?.environment?.variables;
  if (variables === undefined) return;
  for (const { secret } of variables) if (secret !== undefined) visit(secret);
}

function visitContainer(container: ContainerInfo | undefined, visit: Visit): void {
  if (container === undefined) return;
  const images = [container.mesos?.image];
  for (const { source, image } of container.volumes ?? []) {
    images.push(image);
    if (source?.secret !== undefined) visit(source.secret);
  }
  for (const image of images) if (image?.docker?.config !== undefined) visit(image.docker.config);
}

function visitExecutor(executor: ExecutorInfo | undefined, visit: Visit): void {
  if (executor === undefined) return;
  visitCommand(executor.command, visit);
  visitContainer(executor.container, visit);
}

function visitTask(task: TaskInfo, visit: Visit): void {
  visitCommand(task.command, visit);
  visitContainer(task.container, visit);
  visitExecutor(task.executor, visit);
  visitCommand(task.healthCheck?.command, visit);
  visitCommand(task.check?.command?.command, visit);
}

/** Messages that launch tasks. Only these have secrets. */
const LAUNCHES: ReadonlySet<string> = new Set(['ACCEPT', 'RUN_TASK', 'RUN_TASK_GROUP', 'LAUNCH', 'LAUNCH_GROUP']);

function visitMessage(message: Message, visit: Visit): void {
  switch (message.type) {
    case 'ACCEPT':
      for (const { launch, launchGroup } of message.operations ?? []) {
        for (const task of launch?.taskInfos ?? []) visitTask(task, visit);
        if (launchGroup === undefined) continue;
        visitExecutor(launchGroup.executor, visit);
        for (const task of launchGroup.taskGroup.tasks) visitTask(task, visit);
      }
      return;
    case 'RUN_TASK':
    case 'LAUNCH':
      return visitTask(message.task, visit);
    case 'RUN_TASK_GROUP':
    case 'LAUNCH_GROUP':
      if (message.type === 'RUN_TASK_GROUP') visitExecutor(message.executor, visit);
      for (const task of message.taskGroup.tasks) visitTask(task, visit);
      return;
    default:
  }
}

function hide(secret: Secret): void {
  const data = secret.value?.data;
  if (data === undefined || contents.has(data)) return;
  const empty = new Uint8Array(0);
  contents.set(empty, data);
  secret.value = { data: empty };
}

/** Hides the secrets of a received message, in place. */
export function hideSecrets(message: Message): void {
  visitMessage(message, hide);
}

/** The content of a secret of type VALUE, also of a hidden one. */
export function contentOf(secret: Secret): Uint8Array | undefined {
  const data = secret.value?.data;
  return data === undefined ? undefined : (contents.get(data) ?? data);
}

/** A secret with its content, for the next process. */
export function revealed(secret: Secret): Secret {
  const data = contentOf(secret);
  return data === undefined ? secret : { ...secret, value: { data } };
}

function copyWith(value: unknown, secrets: ReadonlySet<unknown>, change: (secret: Secret) => Secret): unknown {
  if (secrets.has(value)) return change(value as Secret);
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map((item) => copyWith(item, secrets, change));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, copyWith(item, secrets, change)]));
}

/** A copy of a message with changed secrets; the same message if it has none. */
export function mapSecrets<M extends Message>(message: M, change: (secret: Secret) => Secret): M {
  if (!LAUNCHES.has(message.type)) return message;
  const found: Secret[] = [];
  visitMessage(message, (secret) => void found.push(secret));
  return found.length === 0 ? message : (copyWith(message, new Set(found), change) as M);
}
