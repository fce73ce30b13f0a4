/** Frameworks and offers in /state and /frameworks. */
import { commandInfo } from '../../../protocol/messages/common.js';
import type {
  ExecutorFields,
  ExecutorJson,
  FrameworkFields,
  OfferFields,
  OfferJson,
} from '../../../protocol/master-responses.js';
import { hasCapability } from '../../../protocol/messages/framework-capabilities.js';
import { offerConstraints } from '../../../protocol/messages/framework.js';
import { redactCommand } from '../../../protocol/messages/redact-command.js';
import { labelList } from '../../../protocol/task-json.js';
import { toV1Json } from '../../../protocol/v1/json.js';
import { resourceModel } from '../../../resources/print-model.js';
import type { Agent, Executor, Framework, MasterState, Offer } from '../state.js';
import { offeredOf, usedOf } from '../usage.js';
import { demandFields } from './demand.js';
import { seconds } from './json.js';
import { printViews, printNested, printWithLists } from './print.js';
import { type Visibility, visibleItems } from './visibility.js';
import { viewTask } from './tasks.js';
import { disjointOffersOf } from '../offers/offer-table.js';

function viewOffer(offer: Offer): OfferFields {
  return {
    id: offer.id,
    framework_id: offer.frameworkId,
    allocation_info: { role: offer.role },
    slave_id: offer.agentId,
    resources: resourceModel(offer.resources),
  };
}

function viewExecutor({ info, agent, framework, role, resources }: Executor): ExecutorFields {
  return {
    executor_id: info.executorId,
    name: info.name ?? '',
    framework_id: framework.id,
    command: info.command === undefined ? {} : (toV1Json(commandInfo, redactCommand(info.command)) as object),
    resources: resourceModel(resources),
    ...(resources.isEmpty ? {} : { role }),
    ...(info.labels === undefined ? {} : { labels: labelList(info.labels) }),
    ...(info.type === undefined ? {} : { type: info.type }),
    slave_id: agent.id,
  };
}

/** A framework without its tasks, offers and executors. Times are in seconds. */
export function frameworkFields(framework: Framework): FrameworkFields {
  const { info } = framework;
  const used = usedOf(framework);
  const offered = offeredOf(framework);
  return {
    id: framework.id,
    name: info.name,
    used_resources: resourceModel(used),
    offered_resources: resourceModel(offered),
    capabilities: (info.capabilities ?? []).map((capability) => capability.type),
    hostname: info.hostname ?? '',
    webui_url: info.webuiUrl ?? '',
    active: framework.active,
    connected: framework.link !== null,
    recovered: framework.recovered,
    user: info.user,
    failover_timeout: info.failoverTimeoutSeconds ?? 0,
    checkpoint: info.checkpoint ?? false,
    registered_time: seconds(framework.registeredMs),
    unregistered_time: seconds(framework.unregisteredMs ?? 0),
    ...(info.principal === undefined ? {} : { principal: info.principal }),
    ...(info.runsJobs === true ? { runs_jobs: true } : {}),
    resources: resourceModel(used.plus(offered)),
    ...(framework.reregisteredMs === framework.registeredMs
      ? {}
      : { reregistered_time: seconds(framework.reregisteredMs) }),
    ...(hasCapability(info, 'MULTI_ROLE') ? { roles: info.roles ?? [] } : { role: info.role ?? '*' }),
    ...(info.labels === undefined ? {} : { labels: labelList(info.labels) }),
    offer_constraints:
      framework.offerConstraints === null ? {} : (toV1Json(offerConstraints, framework.offerConstraints) as object),
  };
}

/**
 * Prints a framework as JSON, in chunks. The call fixes which tasks, offers and executors are listed, but their fields
 * are read later, as each chunk is produced.
 */
export function printFramework(
  state: MasterState,
  framework: Framework,
  visibility: Visibility = null,
): Generator<string> {
  const { tasks, unreachableTasks, completedTasks, executors } = framework;
  const fields = (): FrameworkFields => ({ ...frameworkFields(framework), ...demandFields(state, framework) });
  return printWithLists(() => JSON.stringify(fields()), {
    tasks: printViews(visibleItems(visibility, 'task', tasks.values()), viewTask),
    unreachable_tasks: printViews(visibleItems(visibility, 'task', unreachableTasks.values()), viewTask),
    completed_tasks: printViews(visibleItems(visibility, 'task', completedTasks.toArray()), viewTask),
    offers: printViews(disjointOffersOf(framework), viewOffer),
    executors: printViews(visibleItems(visibility, 'executor', executors), viewExecutor),
  });
}

/** Prints the response of /frameworks in chunks. If `id` is given, only that framework is included. */
export function printFrameworks(state: MasterState, id?: string, visibility: Visibility = null): Generator<string> {
  const wanted = (frameworks: ReadonlyMap<string, Framework>): Generator<string> => {
    const visible = visibleItems(visibility, 'framework', frameworks.values());
    const chosen = visible.filter((framework) => id === undefined || framework.id === id);
    return printNested(chosen.map((framework) => printFramework(state, framework, visibility)));
  };
  return printWithLists(() => '{}', {
    frameworks: wanted(state.frameworks),
    completed_frameworks: wanted(state.completedFrameworks),
    unregistered_frameworks: [],
  });
}

/** Hostname and port of an agent; '' and 0 if it is removed. */
export function agentAddress(state: MasterState, id: Agent['id']): { hostname: string; port: number } {
  const { hostname = '', port = 0 } = state.agents.get(id)?.info ?? {};
  return { hostname, port };
}

/** All outstanding offers, oldest first, with creation time (in seconds), framework name and agent address. */
export function printOffers(state: MasterState, visibility: Visibility = null): Generator<string> {
  const visible = disjointOffersOf(state).filter(({ framework }) => visibility?.framework(framework) ?? true);
  const view = (offer: Offer): OfferJson => ({
    ...viewOffer(offer),
    made_time: seconds(offer.madeMs),
    framework_name: offer.framework.info.name,
    ...agentAddress(state, offer.agentId),
  });
  return printWithLists(() => '{}', { offers: printViews(visible, view) });
}

/**
 * Prints a framework's executors as JSON chunks, each with its agent's address. The executors that agents create for
 * plain commands are not listed, since the master does not know them.
 */
export function printExecutors(state: MasterState, id: string, visibility: Visibility = null): Generator<string> {
  const frameworks = [...state.frameworks.values()].filter((framework) => framework.id === id);
  const executors = visibleItems(visibility, 'framework', frameworks).flatMap(({ executors: own }) => [...own]);
  const view = (item: Executor): ExecutorJson => ({ ...viewExecutor(item), ...agentAddress(state, item.agent.id) });
  return printWithLists(() => '{}', { executors: printViews(visibleItems(visibility, 'executor', executors), view) });
}
