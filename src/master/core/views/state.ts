/** The master's state in /state. */
import { hostPort } from '../../../base/host-port.js';
import { domainInfo } from '../../../protocol/messages/common.js';
import { toV1Json } from '../../../protocol/v1/json.js';
import type { Framework, MasterState } from '../state.js';
import { printAgents } from './agents.js';
import { printFramework } from './frameworks.js';
import { type JsonObject, seconds } from './json.js';
import { printNested, printWithLists } from './print.js';
import { type Visibility, visibleItems } from './visibility.js';

/** Mesos' build information; empty here. */
export const BUILD = { build_date: '', build_time: 0, build_user: '' } as const;

/** The fields of /state other than the lists of agents and frameworks. Times are in seconds. */
function stateFields(state: MasterState, visibility: Visibility): JsonObject {
  const showsFlags = visibility === null || visibility.flags;
  const { masterInfo, startMs, cluster, flags } = state.settings;
  const agents = [...state.agents.values()];
  const active = agents.filter((agent) => agent.active).length;
  const domain = masterInfo.domain === undefined ? {} : { domain: toV1Json(domainInfo, masterInfo.domain) };
  const host = masterInfo.address?.ip ?? masterInfo.hostname ?? '';
  const pid = masterInfo.pid ?? `master@${hostPort(host, masterInfo.port)}`;
  const hostname = masterInfo.hostname ?? '';
  return {
    version: masterInfo.version ?? '',
    ...BUILD,
    start_time: seconds(startMs),
    ...(state.electedMs === null ? {} : { elected_time: seconds(state.electedMs) }),
    id: masterInfo.id,
    pid,
    hostname,
    capabilities: (masterInfo.capabilities ?? []).map((capability) => capability.type),
    activated_slaves: active,
    deactivated_slaves: agents.length - active,
    unreachable_slaves: state.unreachableAgents.size,
    ...domain,
    leader: pid,
    leader_info: { id: masterInfo.id, pid, port: masterInfo.port, hostname, ...domain },
    ...(cluster === undefined || !showsFlags ? {} : { cluster }),
    ...(showsFlags ? { flags: { ...flags } } : {}),
    orphan_tasks: [],
  };
}

/** Prints the response of /state as chunks of JSON. */
export function printState(state: MasterState, visibility: Visibility = null): Generator<string> {
  const frameworks = (all: Iterable<Framework>): Generator<string> =>
    printNested(
      visibleItems(visibility, 'framework', all).map((framework) => printFramework(state, framework, visibility)),
    );
  return printWithLists(() => JSON.stringify(stateFields(state, visibility)), {
    ...printAgents(state, undefined, visibility),
    frameworks: frameworks(state.frameworks.values()),
    completed_frameworks: frameworks(state.completedFrameworks.values()),
    unregistered_frameworks: [],
  });
}
