/** The directory of a task on its agent. */
import { MeteError } from '../../../base/errors.js';
import { agentReader, tokenPath } from '../../../framework/task/shell/agent-reader.js';
import type { AgentJson, TaskJson } from '../../../protocol/master-responses.js';
import { directoriesOf } from '../../columns/tasks.js';
import { readAgents } from '../lookup/list-objects.js';
import type { MasterClient } from '../master-client.js';
import { type AgentAccess, type AgentFiles, filesOfAgent } from './agent-files.js';

export interface Sandbox {
  readonly files: AgentFiles;
  /** The virtual path of the task's directory; null before the executor starts, and after its sandbox was removed. */
  readonly findDirectory: () => Promise<string | null>;
}

/** The agent of a task, or else the one that has its address now: it may have the same work directory. */
async function agentOf(request: MasterClient, { slave_id, hostname, port }: TaskJson): Promise<AgentJson | undefined> {
  const [own] = await readAgents(request, slave_id);
  if (own !== undefined || hostname === '') return own;
  return (await readAgents(request)).find((agent) => agent.hostname === hostname && agent.port === port);
}

/** Throws MeteError: UNAVAILABLE if the agent is not registered; errors of the client. */
export async function openSandbox(
  request: MasterClient,
  { credential, tls }: AgentAccess,
  task: TaskJson,
): Promise<Sandbox> {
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
  const files = filesOfAgent(
    agent,
    tls,
    agentReader(credential, () => request(tokenPath(agent.id))),
  );
  return {
    files,
    async findDirectory() {
      for (const path of directoriesOf(task)) if ((await files.list(path)) !== null) return path;
      return null;
    },
  };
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
