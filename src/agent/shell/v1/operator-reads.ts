/** Read calls of the agents' operator API, computed from the current state. */
import type { Access, Subject } from '../../../platform/http/access.js';
import type { VirtualFiles } from '../../../platform/http/virtual-files.js';
import type {
  AgentOperatorRequest, AgentOperatorResponseBody, AgentOperatorResponseType,
} from '../../../protocol/messages/agent-operator.js';
import { MESOS_VERSION } from '../../../protocol/mesos-version.js';
import type { LoggingLevel } from '../../../platform/telemetry/logging-level.js';
import { describeExecutors, describeFrameworks, describeOperations, describeTasks } from '../../core/operator-views.js';
import { describeContainers, type FiguresOptions } from '../container-statistics.js';
import { visibleState } from '../visible-state.js';
import type { Sessions } from './sessions.js';
import type { StandaloneContainers } from './standalone-containers.js';
import { waitFor } from './wait-container.js';

export type PruneImages = (excluded: readonly string[]) => Promise<unknown>;

export interface AgentReadContext extends FiguresOptions {
  /** All metrics by name. */
  readonly figures: () => Readonly<Record<string, number>>;
  readonly flags: () => Readonly<Record<string, string>>;
  readonly files: VirtualFiles;
  readonly level: LoggingLevel;
  readonly access: Access;
  readonly workDir: string;
  readonly sessions: Sessions;
  /** Removes unused images but those with these names; absent: the agent has no image store. */
  readonly pruneImages?: PruneImages | undefined;
  readonly standalone: StandaloneContainers;
  /** Whether the subject may view standalone containers; absent: not. */
  readonly mayViewStandalone?: boolean;
}

/** The context restricted to what the subject may view. */
export function visibleTo(context: AgentReadContext, subject: Subject): AgentReadContext {
  const { state, access } = context;
  const seen = visibleState(state, access.authorizer, subject);
  return { ...context, state: seen, mayViewStandalone: access.approves(subject, 'VIEW_STANDALONE_CONTAINER') };
}

type Body<T extends AgentOperatorResponseType> = AgentOperatorResponseBody<T>;
type Read<T extends AgentOperatorResponseType> = (
  context: AgentReadContext,
  request: AgentOperatorRequest,
) => Body<T> | Promise<Body<T>>;

/** Thrown if a read is called with the body of another call, which is a bug. */
function mistaken(request: AgentOperatorRequest): never {
  throw new TypeError(`a read was called with ${request.type}`);
}

/** Waits for the end of a container. Unknown ones were rejected before. */
async function waitForEnd(context: AgentReadContext, request: AgentOperatorRequest): Promise<{
  readonly exitStatus?: number;
}> {
  if (request.type !== 'WAIT_CONTAINER' && request.type !== 'WAIT_NESTED_CONTAINER') return mistaken(request);
  const status = await waitFor(context, request.body.containerId);
  return status === undefined || status < 0 ? {} : { exitStatus: status };
}

/** The handler of each read. Throws FileRefusal if a file cannot be read. */
export const AGENT_READS: { readonly [T in AgentOperatorResponseType]: Read<T> } = {
  GET_HEALTH: () => ({ healthy: true }),
  GET_FLAGS: ({ flags }) => ({ flags: Object.entries(flags()).map(([name, value]) => ({ name, value })) }),
  GET_VERSION: () => ({ versionInfo: { version: MESOS_VERSION, buildDate: '', buildTime: 0, buildUser: '' } }),
  GET_METRICS: ({ figures }) => ({ metrics: Object.entries(figures()).map(([name, value]) => ({ name, value })) }),
  GET_LOGGING_LEVEL: ({ level }) => ({ level: level.current }),
  async LIST_FILES({ files }, request) {
    if (request.type !== 'LIST_FILES') return mistaken(request);
    return { fileInfos: await files.list(request.body.path) };
  },
  async READ_FILE({ files }, request) {
    if (request.type !== 'READ_FILE') return mistaken(request);
    const { path, offset, length } = request.body;
    return files.read(path, offset, length);
  },
  GET_STATE: ({ state }) => ({
    getTasks: describeTasks(state),
    getExecutors: describeExecutors(state),
    getFrameworks: describeFrameworks(state),
  }),
  GET_CONTAINERS(context, request) {
    if (request.type !== 'GET_CONTAINERS') return mistaken(request);
    const isShown = request.body.showStandalone === true && context.mayViewStandalone === true;
    const alone = isShown ? context.standalone.describe() : [];
    return { containers: [...describeContainers(context, request.body.showNested === true), ...alone] };
  },
  GET_FRAMEWORKS: ({ state }) => describeFrameworks(state),
  GET_EXECUTORS: ({ state }) => describeExecutors(state),
  GET_OPERATIONS: ({ state }) => ({ operations: describeOperations(state) }),
  GET_TASKS: ({ state }) => describeTasks(state),
  GET_AGENT: ({ state }) => ({ agentInfo: state.info }),
  GET_RESOURCE_PROVIDERS: () => ({ resourceProviders: [] }),
  WAIT_NESTED_CONTAINER: waitForEnd,
  WAIT_CONTAINER: waitForEnd,
};
