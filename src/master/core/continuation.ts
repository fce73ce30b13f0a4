/** A continuation describes the step that the master takes once a particular registry write has completed. */
import type { LinkId } from '../../base/core.js';
import type { AgentInfo } from '../../protocol/messages/framework.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { OperatorCall } from './events.js';

/** The name of the metric that counts agent removals with this reason; null if no metric counts them. */
export type RemovalReason = 'slave_removals/reason_registered' | 'slave_removals/reason_unregistered' | null;

/**
 * The message of an agent that is readmitted. If `lacksId` is set, the agent actually sent REGISTER_AGENT without an
 * id, and the master gives it its former id back.
 */
export type Readmission = MessageOf<'REREGISTER_AGENT'> & { readonly lacksId?: boolean };

export type Continuation =
  | {
      readonly type: 'admit';
      readonly agentInfo: AgentInfo;
      readonly link: LinkId;
      readonly call: MessageOf<'REGISTER_AGENT'>;
    }
  | { readonly type: 'readmit'; readonly link: LinkId; readonly call: Readmission }
  | {
      readonly type: 'unreachable';
      readonly agentId: AgentId;
      readonly unreachableMs: number;
      readonly message: string;
    }
  | {
      readonly type: 'remove';
      readonly agentId: AgentId;
      readonly cause: string;
      readonly reason: RemovalReason;
      /** When the agent became unreachable. Set only if the registry keeps the agent, because it has volumes. */
      readonly keptSinceMs?: number;
    }
  | { readonly type: 'drained'; readonly agentId: AgentId }
  | { readonly type: 'gone'; readonly agentId: AgentId; readonly goneMs: number; readonly request: number | null }
  | { readonly type: 'pruned'; readonly unreachable: readonly AgentId[]; readonly gone: readonly AgentId[] }
  | { readonly type: 'record' }
  | { readonly type: 'weights' }
  | { readonly type: 'usages' }
  | { readonly type: 'promises' }
  | { readonly type: 'operator'; readonly request: number; readonly call: OperatorCall };
