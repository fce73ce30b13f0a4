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
  /** Dynamic reservations and volumes of the agent, without allocation roles. */
  readonly checkpointedResources: Resources;
  /** Resources used on the agent by each framework, without allocation roles. */
  usedResources(): Iterable<Resources>;
}
