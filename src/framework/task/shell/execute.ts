/** Runs one command on a cluster, with its input and output, and waits for its end, like mesos-execute. */
import { defined } from '../../../base/defined.js';
import { errorMessage, MeteError } from '../../../base/errors.js';
import { UI_HEADER } from '../../../base/exchange.js';
import { frameworkUser } from '../../../base/own-user.js';
import { INPUT_VARIABLE } from '../../../containers/launch/command-variables.js';
import { authorizationOf, principalIn } from '../../../platform/settings/credentials.js';
import { sendRequest } from '../../../platform/tls/fetch.js';
import { hostPort } from '../../../platform/transport/transport.js';
import { commandFramework } from '../../../protocol/messages/command-framework.js';
import type { FrameworkInfo, MasterInfo } from '../../../protocol/messages/framework.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import type { FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import { DRIVER_FAILOVER_SECONDS, CLIENT_CAPABILITIES } from '../../driver/core/calls.js';
import { outcomeOf } from '../core/outcome.js';
import { roleOf, type TaskTemplate } from '../core/template.js';
import { type AgentAccess, agentReader, tokenPath } from './agent-reader.js';
import { rejectedError } from './execute-errors.js';
import { type ClientOptions, type OneTask, type Placement, runOneTask } from './run-one-task.js';
import { sendInput } from './task-input.js';
import { followOutput, type TaskOutput, type TaskOutputOptions } from './task-output.js';

export interface ExecuteOptions extends ClientOptions {
  /** Name and id of the task. */
  readonly name: string;
  /** Its user defaults to that of this process. */
  readonly task: TaskTemplate;
  readonly principal?: string | undefined;
  readonly onStatus?: (status: TaskStatus) => void;
  /** Receives the output of the command as it is written. All output arrives before `onStatus` reports the end. */
  readonly onOutput?: TaskOutputOptions['onOutput'];
  /** Sent to the command as its standard input; null or absent: it has none. */
  readonly input?: AsyncIterable<Uint8Array> | null | undefined;
  /** The rest of the output could not be read from the agent. */
  readonly onOutputLost?: (reason: string) => void;
  /** Takes over this framework, of which this process is a task. */
  readonly frameworkId?: FrameworkId | undefined;
}

/**
 * Resolves to the last status of the task, or to null if it was cancelled. A command may have had effects, so it does
 * not run again: `outcomeOf` the status may be `evicted`, `lost` or `unreachable`. Throws the errors of `runOneTask`.
 */
export async function executeCommand(options: ExecuteOptions): Promise<TaskStatus | null> {
  const { name, onStatus, onOutputLost, input = null } = options;
  // The user is that of the framework, so that the master may choose another one for root.
  const { user, ...template } = options.task;
  let last: TaskStatus | null = null;
  let output = null as TaskOutput | null;
  const task: OneTask = {
    frameworkInfo: frameworkInfoOf(options, user),
    template: input === null ? template : { ...template, env: { ...template.env, [INPUT_VARIABLE]: '1' } },
    name,
    subscribed: () => name as TaskId,
    running(status, placement, fail) {
      onStatus?.(status);
      if (status.state === 'TASK_RUNNING') output ??= followTask(options, placement, fail);
    },
    async ended(status) {
      const problem = outcomeOf(status) === 'unreachable' ? null : ((await output?.finish()) ?? null);
      if (problem !== null) onOutputLost?.(problem);
      onStatus?.(status);
      last = status;
    },
  };
  try {
    const end = await runOneTask(task, options);
    if (end === 'taken-over') throw rejectedError(name, { message: 'another scheduler has taken it over' });
    return end === 'ended' ? last : null;
  } finally {
    output?.cancel();
  }
}

function frameworkInfoOf(options: ExecuteOptions, user: string | undefined): FrameworkInfo {
  const { name, task, principal, credential, frameworkId } = options;
  return {
    ...frameworkUser(user, frameworkId !== undefined),
    ...commandFramework(name),
    roles: [roleOf(task)],
    capabilities: CLIENT_CAPABILITIES,
    // The command survives a restart of its agent.
    checkpoint: true,
    ...defined({ principal: principal ?? principalIn(credential) }),
    ...(frameworkId === undefined ? {} : { id: frameworkId, failoverTimeoutSeconds: DRIVER_FAILOVER_SECONDS }),
  };
}

const TOKEN_TIMEOUT_MS = 10_000;

type Sandbox = Omit<TaskOutputOptions, 'onOutput'>;

/** Where the files of a command are; null if the offer has no address. The command executor has the id of its task. */
export function sandboxOf(
  { offer: { url, frameworkId, agentId }, master }: Placement,
  executorId: string,
  { credential, tls }: ClientOptions,
): Sandbox | null {
  const { ip, hostname, port } = url?.address ?? {};
  const host = ip ?? hostname;
  if (host === undefined || port === undefined) return null;
  const access = { credential: credential ?? null, tls: tls ?? null };
  const authenticated = agentReader(access, host, () => requestToken(master()?.address, agentId, access));
  return { agent: hostPort(host, port), frameworkId, executorId, authenticated };
}

async function requestToken(
  leader: MasterInfo['address'],
  agentId: string,
  { credential, tls }: AgentAccess,
): Promise<unknown> {
  const server = hostPort(leader?.ip ?? leader?.hostname ?? '', leader?.port ?? 0);
  const url = `${tls === null ? 'http' : 'https'}://${server}${tokenPath(agentId)}`;
  const headers = { [UI_HEADER]: '1', ...(credential && { authorization: authorizationOf(credential) }) };
  try {
    const response = await sendRequest(tls, url, {
      headers,
      signal: AbortSignal.timeout(TOKEN_TIMEOUT_MS),
      server: 'master',
    });
    const text = await response.text();
    if (response.status >= 500) throw new Error(text);
    return response.ok ? JSON.parse(text) : null;
  } catch (cause) {
    const detail = { reason: errorMessage(cause), hint: 'check that the master runs', cause };
    throw new MeteError('UNAVAILABLE', { field: 'master', value: server, ...detail });
  }
}

function followTask(options: ExecuteOptions, place: Placement, fail: (error: MeteError) => void): TaskOutput | null {
  const { name, onOutput, input = null } = options;
  const sandbox = sandboxOf(place, name, options);
  if (onOutput === undefined || sandbox === null) return null;
  const output = followOutput({ ...sandbox, onOutput });
  if (input === null) return output;
  const end = new AbortController();
  void sendInput({ ...sandbox, input, signal: end.signal }).then(
    (reason) => {
      if (reason !== null) fail(inputError(sandbox.agent, reason));
    },
    () => undefined,
  );
  return {
    finish: () => {
      end.abort();
      return output.finish();
    },
    cancel: () => {
      end.abort();
      output.cancel();
    },
  };
}

function inputError(agent: string, reason: string): MeteError {
  const hint =
    'it needs permission (attach_containers_input), credentials that the agent knows, and an agent of this release; ' +
    '< /dev/null sends none';
  return new MeteError('NOT_AVAILABLE', { field: 'standard input', value: agent, reason, hint });
}
