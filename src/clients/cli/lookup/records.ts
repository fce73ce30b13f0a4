/** Objects that commands find by id or name: tasks, frameworks, agents and roles. */
import type { FrameworkJson, RoleJson, TaskJson } from '../../../protocol/master-responses.js';
import type { KnownAgent } from '../../columns/known-agents.js';

interface Records {
  readonly task: TaskJson;
  readonly framework: FrameworkJson;
  readonly agent: KnownAgent;
  readonly role: RoleJson;
}

export type ObjectKind = keyof Records;

/** An object of one of these kinds. */
export type ClusterObject<K extends ObjectKind = ObjectKind> = {
  [Kind in K]: {
    readonly kind: Kind;
    /** A role's name is also its id. */
    readonly id: string;
    /** The hostname of an agent. */
    readonly name: string;
    /** False for tasks that have ended, completed frameworks, and agents that get no tasks. */
    readonly isActive: boolean;
    readonly record: Records[Kind];
  };
}[K];
