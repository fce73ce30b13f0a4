/**
 * mete as a library: the allocator (library/allocator.ts), frameworks, modules, the client of a cluster, services
 * inside a program, and FairGate.
 */
export * from './library/allocator.js';
export {
  type Driver,
  type DriverEnd,
  type Scheduler,
  SchedulerDriver,
} from './framework/driver/shell/scheduler-driver.js';
export type {
  Demand,
  DriverRequest,
  ReviveOptions,
  SchedulerDriverOptions,
} from './framework/driver/shell/scheduler-options.js';
export type { LogFields, LogLevel } from './base/core.js';
export type { TlsFiles } from './platform/tls/tls.js';
export type { CommandInfo, FiltersMessage, Resource as ResourceMessage } from './protocol/messages/common.js';
export type { DemandRequestMessage, UnmetRequest } from './protocol/messages/demand.js';
export type { SchedulerCall } from './protocol/messages/messages.js';
export type { FrameworkInfo, MasterInfo } from './protocol/messages/framework.js';
export type { InverseOfferMessage, OfferMessage, OperationMessage } from './protocol/messages/offer.js';
export type { ExecutorInfo, TaskInfo, TaskState, TaskStatus } from './protocol/messages/task.js';
export type { AgentId, ExecutorId, FrameworkId, OfferId, TaskId } from './protocol/schema/schema.js';
export { connect } from './library/calls/connect.js';
export type {
  CallOptions,
  Cluster,
  ConnectOptions,
  ExecOptions,
  ExecResult,
  MapOptions,
  RemoteCall,
} from './library/calls/cluster-types.js';
export type { RemoteContext } from './library/calls/functions/remote-function.js';
export { FairGate } from './library/gate/fair-gate.js';
export type { FairGateOptions, GateResources, TenantOptions, TenantUse } from './library/gate/fair-gate.js';
export { startAgent, startMaster } from './library/services/services.js';
export type {
  AgentService,
  ClusterEvent,
  LogListener,
  MasterListeners,
  MasterService,
  RunningService,
  ServiceOptions,
  StartAgentOptions,
  StartMasterOptions,
} from './library/services/service-types.js';
export * from './modules/module-api.js';
