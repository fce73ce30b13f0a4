/** The context for the validation of operations. */
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import type { Resources } from '../../../resources/resources.js';

/** The context of operations on one agent. */
export interface OperationContext {
  /** The framework that requested the operation; absent if an operator did. */
  readonly frameworkInfo?: FrameworkInfo | undefined;
  /** The role of the accepted offers; absent if an operator requested the operation. */
  readonly allocationRole?: string | undefined;
  readonly principal?: string | undefined;
  readonly agentCapabilities: ReadonlySet<string>;
  /** The agent's dynamic reservations and persistent volumes. They do not say to which role they are allocated. */
  readonly checkpointedResources: Resources;
  /** The resources in use on the agent, one item per framework. They do not say to which role they are allocated. */
  usedResources(): Iterable<Resources>;
}
