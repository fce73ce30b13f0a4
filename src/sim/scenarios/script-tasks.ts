/**
 * Parses tasks of scenarios: `t1(cpus:2;mem:1024 for:5s end:fail kill:deaf executor:e1)`. Without `executor` it is a
 * command task; without `for` and `end` it runs until it is killed or a script ends it.
 */
import type { AgentId, ExecutorId, TaskId } from '../../protocol/schema/schema.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import { parseResources } from '../../resources/parse-text.js';
import { type Command, invalid, oneOf, parseMs } from './script-parse.js';
import { ENDINGS, KILL_MANNERS, PLAIN_BEHAVIOR, behaviorLabels, type TaskBehavior } from '../cluster/task-behavior.js';

const BUILT_IN = { shell: false, value: 'mete', arguments: ['mete', 'executor'] };

export function parseTask(command: Command, text: string, agentId: AgentId): TaskInfo {
  const [, id, inside = ''] = /^([^(]+)\((.*)\)$/.exec(text) ?? [];
  if (id === undefined) throw invalid(command, `${text} is not a task`, 'write t1(cpus:1;mem:64 for:5s end:finish)');
  const [resources = '', ...words] = inside.split(/\s+/);
  const fields = new Map(words.map((field) => field.split(':', 2) as [string, string]));
  const executorId = fields.get('executor') as ExecutorId | undefined;
  return {
    name: id,
    taskId: id as TaskId,
    agentId,
    ...(resources === '' ? {} : { resources: resourcesToMessages(parseResources(resources)) }),
    labels: behaviorLabels(parseBehavior(command, fields)),
    ...(executorId === undefined
      ? { command: { value: 'run' } }
      : { executor: { executorId, type: 'CUSTOM', command: BUILT_IN } }),
  };
}

function parseBehavior(command: Command, fields: ReadonlyMap<string, string>): TaskBehavior {
  const forText = fields.get('for');
  const end = oneOf(command, 'end', fields.get('end'), ENDINGS);
  const kill = oneOf(command, 'kill', fields.get('kill'), KILL_MANNERS);
  return {
    forMs: forText === undefined ? 0 : parseMs(command, forText),
    end: end ?? (forText === undefined ? PLAIN_BEHAVIOR.end : 'finish'),
    kill: kill ?? PLAIN_BEHAVIOR.kill,
  };
}
