/** The state in which an agent starts: what it keeps of its former run, or a new one. */
import { join } from 'node:path';
import { invalid } from '../../base/errors.js';
import { type Attribute, repeatedNames } from '../../resources/attributes.js';
import { attributesFromMessages, resourcesFromMessages, resourcesToMessages } from '../../resources/message-form.js';
import type { Resources } from '../../resources/resources.js';
import { restoreResources } from '../core/checkpointed-resources.js';
import type { Cgroups } from '../../containers/cgroups/cgroups.js';
import { setupOf } from '../../containers/containerizer.js';
import { isOciSetup } from '../../containers/oci/setup.js';
import type { AgentConfig } from '../core/config.js';
import { createAgent } from '../core/create.js';
import { adoptDevices } from '../core/devices.js';
import type { AgentState } from '../core/state.js';
import type { CommandHosts } from './command-hosts.js';
import { withFormerDevices } from './devices.js';
import type { Leftovers } from './executors.js';
import {
  containersOf,
  findLeftovers,
  forgetRun,
  type FormerRun,
  recoverableId,
  withoutRun,
} from './recover-containers.js';
import { coveringHeld, namedResources, withFormerAmounts } from './resources.js';
import type { AgentOptions } from './agent-options.js';

/** Adds the former agent id to the configuration, if the agent may keep it. */
function withFormerId(config: AgentConfig, former: FormerRun, options: AgentOptions): AgentConfig {
  const { agentInfo, reconfigurationPolicy = 'equal' } = config;
  const now = { ...agentInfo, resources: resourcesToMessages(config.resources) };
  const before = former.recovered.agentInfo ?? now;
  const settled = withFormerAmounts(now, before, namedResources(options.resources));
  const info = withFormerDevices(settled, before, config.devices ?? []);
  // An agent with --port 0 gets another port at each start, so a changed port does not make it another agent.
  const takesAnyPort = options.port === 0 && options.advertise?.port === undefined;
  const id =
    options.recover === 'cleanup'
      ? former.recovered.agentInfo?.id
      : recoverableId(former, reconfigurationPolicy, info, takesAnyPort);
  if (id === null || id === undefined) return config;
  options.log('info', 'recovered the agent id', { agentId: id });
  return { ...config, agentInfo: { ...agentInfo, id } };
}

/** The reservations and volumes of the former run, and the resources of the tasks that may still run. */
function heldIn({ recovered, rebooted }: FormerRun): Resources {
  const executors = rebooted ? [] : recovered.frameworks.flatMap((framework) => framework.executors);
  const infos = executors.flatMap(({ info, tasks }) => [info, ...tasks.map((task) => task.info)]);
  const used = resourcesFromMessages(infos.flatMap(({ resources = [] }) => resources));
  return used.plus(restoreResources(recovered.resources, recovered.resourceChanges));
}

/** Constraints test only the first value of an attribute. An agent that is registered with several may keep them. */
function refuseRepeatedAttributes(attributes: readonly Attribute[], { recovered }: FormerRun): void {
  const before = repeatedNames(attributesFromMessages(recovered.agentInfo?.attributes));
  const name = repeatedNames(attributes).find((one) => !before.includes(one));
  if (name === undefined) return;

  const hint = `give each value a name of its own, such as ${name}_a:true;${name}_b:true`;
  throw invalid('--attributes', name, 'it is given with several values, but constraints test only one', hint);
}

/** Decides what to recover from the former run and creates the state. */
async function recoverState(given: AgentConfig, former: FormerRun, options: AgentOptions): Promise<AgentState> {
  const { recovered, store } = former;
  refuseRepeatedAttributes(options.attributes ?? [], former);

  const before = resourcesFromMessages(recovered.agentInfo?.resources);
  const resources = coveringHeld(given.resources, before, heldIn(former), namedResources(options.resources));
  const config = { ...given, resources };
  if (options.recover === 'none') {
    await forgetRun(store);
    return createAgent(config, withoutRun(recovered));
  }
  return createAgent(withFormerId(config, former, options), recovered);
}

/** The initial state, and the executors found for it. */
export async function recoverAgent(
  config: AgentConfig,
  former: FormerRun,
  cgroups: Cgroups | null,
  hosts: CommandHosts,
  options: AgentOptions,
): Promise<{ state: AgentState; leftovers: Leftovers }> {
  const state = await recoverState(config, former, options);
  adoptDevices(state, (containerId) => {
    const setup = setupOf(options.containerizers ?? [], containerId);
    return setup !== null && isOciSetup(setup) ? setup.gpus : [];
  });
  const leftovers = await findLeftovers(state, former, join(config.workDir, 'slaves'), hosts, options.containerizers);
  const keep = containersOf(leftovers);
  await cgroups?.sweep(keep);
  await Promise.all((options.containerizers ?? []).map((containerizer) => containerizer.sweep(keep)));
  return { state, leftovers };
}
