/** The state in which an agent starts: what it keeps of its former run, or a new one. */
import { join } from 'node:path';
import { resourcesToMessages } from '../../resources/message-form.js';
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
import { namedResources, withoutGrowth } from './resources.js';
import type { AgentOptions } from './agent-options.js';

/** Adds the former agent id to the configuration, if the agent may keep it. */
function withFormerId(config: AgentConfig, former: FormerRun, options: AgentOptions): AgentConfig {
  const { agentInfo, reconfigurationPolicy = 'equal' } = config;
  const now = { ...agentInfo, resources: resourcesToMessages(config.resources) };
  const before = former.recovered.agentInfo ?? now;
  const settled = withoutGrowth(now, before, namedResources(options.resources));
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

/** Decides what to recover from the former run and creates the state. */
async function recoverState(config: AgentConfig, former: FormerRun, options: AgentOptions): Promise<AgentState> {
  const { recovered, store } = former;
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
