/** The directory of a task on its agent. */
import { MeteError } from '../../../base/errors.js';
import type { AgentAccess } from '../../../framework/task/shell/agent-reader.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import { directoriesOf } from '../../columns/tasks.js';
import { agentOf } from '../../common/runs.js';
import type { MasterClient } from '../master-client.js';
import { type AgentFiles, type AgentOutputs, filesOfAgent, readerOf } from './agent-files.js';

export interface Sandbox {
  readonly files: AgentFiles;
  /** The virtual path of the task's directory; null before the executor starts, and after its sandbox was removed. */
  readonly findDirectory: () => Promise<string | null>;
}

export async function filesOfTask(
  request: MasterClient,
  access: AgentAccess,
  task: TaskJson,
  reusesConnections = false,
): Promise<AgentFiles & AgentOutputs> {
  const agent = await agentOf(request, task);
  if (agent === undefined) {
    const hint = 'its files can be read when it has registered again';
    throw new MeteError('UNAVAILABLE', {
      field: 'agent',
      value: task.slave_id,
      reason: 'the agent is not registered with the master',
      hint,
    });
  }
  return filesOfAgent(agent, readerOf(agent, access, request), reusesConnections);
}

/** The agents of many tasks. Each is looked up once, and its connections are reused. */
export class TaskAgents {
  private readonly known = new Map<string, Promise<AgentFiles & AgentOutputs>>();

  constructor(
    private readonly request: MasterClient,
    private readonly access: AgentAccess,
  ) {}

  /** Throws as `openSandbox`. */
  filesOf(task: TaskJson): Promise<AgentFiles & AgentOutputs> {
    const files = this.known.get(task.slave_id) ?? filesOfTask(this.request, this.access, task, true);
    this.known.set(task.slave_id, files);
    return files;
  }

  /** Call it after a failure: the agent may return at another address. */
  forget({ slave_id }: TaskJson): void {
    this.known.delete(slave_id);
  }
}

/** Throws MeteError: UNAVAILABLE if the agent is not registered; errors of the client. */
export async function openSandbox(request: MasterClient, access: AgentAccess, task: TaskJson): Promise<Sandbox> {
  return sandboxOn(await filesOfTask(request, access, task), task);
}

export function sandboxOn(files: AgentFiles, task: TaskJson): Sandbox {
  return {
    files,
    async findDirectory() {
      for (const path of directoriesOf(task)) if ((await files.list(path)) !== null) return path;
      return null;
    },
  };
}

/** Whether the sandbox of a task has had `stdout` and `stderr`, so that their absence is a loss. */
export function hasStarted({ state }: TaskJson): boolean {
  return state !== 'TASK_STAGING' && state !== 'TASK_STARTING';
}

/** Why output is missing although the directory of its task exists. */
export function removedText(stream: string): string {
  return `the file ${stream} was removed from its sandbox`;
}

/** The error if a task has no directory. */
export function noSandbox({ id, state }: TaskJson): MeteError {
  const isNew = state === 'TASK_STAGING';
  return new MeteError('NOT_FOUND', {
    field: 'task',
    value: id,
    reason: isNew ? 'it has not started yet' : 'its sandbox does not exist',
    hint: isNew ? 'wait for it with mete logs -f' : 'it was removed (--gc-delay of the agent), or never created',
  });
}
