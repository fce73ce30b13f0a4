/** The resources that the operations of a recorded call need from an agent, and those that they leave there. */
import { MeteError } from '../../../base/errors.js';
import { tasksOf } from '../../../master/core/offers/accept.js';
import { readOperation } from '../../../master/core/operations/resource-operations.js';
import type { Agent, Framework } from '../../../master/core/state.js';
import { executorOf } from '../../../master/core/tasks/executors.js';
import { usedOnAgent } from '../../../master/core/usage.js';
import { validateOperationForm } from '../../../master/core/validation/index.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { ExecutorId } from '../../../protocol/schema/schema.js';
import type { Lot } from '../../../resources/lot.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { type Conversion, conversionsOf } from '../../../resources/operations.js';
import { Resources } from '../../../resources/resources.js';

export function isVolume({ descriptor }: Lot): boolean {
  return descriptor.disk?.persistence !== undefined;
}

/** What no task or executor uses, offered or not. Shared volumes are always free. */
export function unusedOn(agent: Agent): Resources {
  return agent.total.minus(usedOnAgent(agent).nonShared());
}

/** Empty for launches and malformed operations. */
export function conversionsIn(message: OperationMessage): Conversion[] {
  try {
    const operation = readOperation(message);
    return operation === null ? [] : conversionsOf(operation);
  } catch (error) {
    if (error instanceof MeteError) return [];
    throw error;
  }
}

/** One conversion with the result of several. */
export function combine(conversions: readonly Conversion[]): Conversion {
  let consumed = Resources.EMPTY;
  let converted = Resources.EMPTY;
  for (const step of conversions) {
    consumed = consumed.plus(step.consumed.minus(converted));
    converted = converted.minus(step.consumed).plus(step.converted);
  }
  return { consumed, converted };
}

/** The least that an offer of the agent must have had. */
export function neededOn(agent: Agent, framework: Framework, operations: readonly OperationMessage[]): Resources {
  const steps: Conversion[] = [];
  const started = new Set<ExecutorId>();
  const use = (consumed: Resources): void => void steps.push({ consumed, converted: consumed.sharedOnly() });

  for (const operation of operations) {
    if (validateOperationForm(operation) !== null) continue;
    steps.push(...conversionsIn(operation));

    for (const task of tasksOf(operation)) {
      if (task.agentId !== agent.id) continue;
      use(resourcesFromMessages(task.resources));

      const executor = operation.launchGroup?.executor ?? task.executor;
      if (executor === undefined || started.has(executor.executorId)) continue;

      started.add(executor.executorId);
      const isNew = executorOf(agent, framework.id, executor.executorId) === undefined;
      if (isNew) use(resourcesFromMessages(executor.resources));
    }
  }
  return combine(steps).consumed;
}
