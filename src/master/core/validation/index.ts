/** Validation of input from frameworks, agents and operators, with Mesos' error texts. */
export { validateRegisterAgent, validateReregisterAgent } from './agents.js';
export {
  frameworkRoles,
  keepImmutable,
  validateAdmission,
  validatePrincipal,
  validateRolesOfOptions,
  validateUpdateFramework,
} from './framework.js';
export { validateInverseOffers, validateOffers } from './offers.js';
export { validateOperationForm, validateOperationId } from './operation-form.js';
export { validateOperation } from './resource-operations.js';
export { validateCapacity, validateConsumption, validateQuota, validateQuotaInfo, validateWeight } from './quota.js';
export { equalMessages, type Refusal, refusalOf } from './refusal.js';
export { validateResourceList } from './resources.js';
export { validateSchedulerMessage, validateUpdateTarget } from './scheduler-calls.js';
export { completeTaskGroup, type TaskGroupContext, validateTaskGroup } from './task-group.js';
export { completeTask, validateTask } from './task.js';
export { upgradeOperation } from './upgrade-resources.js';
