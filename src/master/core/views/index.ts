/** Read-only views of the master's state, with Mesos' field names. */
export { viewMetrics, viewQuickMetrics } from './metrics.js';
export { type AgentSearch, printAgentLists, printUnreachable } from './agents.js';
export {
  printMessage,
  printMessages,
  viewAgentLists,
  viewExecutorLists,
  viewFrameworkLists,
  type ViewMessage,
  viewStateMessages,
  viewTaskLists,
} from './operator.js';
export { printExecutors, printFrameworks, printOffers } from './frameworks.js';
export type { Json, JsonObject } from './json.js';
export { viewClusterStatus } from './maintenance.js';
export { viewOperations } from './operations.js';
export { printFields, printItems, printNested, type Pieces, printWithLists } from './print.js';
export { printOverview } from './overview.js';
export { printRoles } from './roles.js';
export { BUILD, printState } from './state.js';
export { type Visibility, visibleEvent, visibilityOf } from './visibility.js';
export { printSummary } from './summary.js';
export { printTaskList, TASK_LISTS, type TaskSearch } from './task-lists.js';
export { printTasks, type TaskQuery } from './tasks.js';
export { printWhy } from './why/index.js';
