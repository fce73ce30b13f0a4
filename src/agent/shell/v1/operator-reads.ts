/** Read calls of the agents' operator API, computed from the current state. */
import type { Access, Subject } from '../../../platform/http/access.js';
import type { VirtualFiles } from '../../../platform/http/virtual-files.js';
import type {
  AgentOperatorRequest,
  AgentOperatorResponseBody,
  AgentOperatorResponseType,
} from '../../../protocol/messages/agent-operator.js';
import { MESOS_VERSION } from '../../../protocol/mesos-version.js';
import type { LoggingLevel } from '../../../platform/telemetry/logging-level.js';
import { describeExecutors, describeFrameworks, describeOperations, describeTasks } from '../../core/operator-views.js';
import type { AgentOptions } from '../agent-options.js';
import { describeContainers, type FiguresOptions } from '../container-statistics.js';
import { visibleState } from '../visible-state.js';
import type { ContainerName, Sessions } from './sessions.js';
import type { StandaloneContainers } from './standalone-containers.js';
import { waitFor } from './wait-container.js';

export interface AgentReadContext extends FiguresOptions, Pick<AgentOptions, 'pruneImages'> {
  /** All metrics by name. */
  readonly figures: () => Readonly<Record<string, number>>;
  readonly flags: () => Readonly<Record<string, string>>;
  readonly files: VirtualFiles;
  readonly level: LoggingLevel;
  readonly access: Access;
  readonly workDir: string;
  readonly sessions: Sessions;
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
  request: AgentOperatorRequest & { readonly type: T },
) => Body<T> | Promise<Body<T>>;

/** Waits for the end of a container. Unknown ones were rejected before. */
async function waitForEnd(
  context: AgentReadContext,
  { body }: { readonly body: { readonly containerId: ContainerName } },
): Promise<Body<'WAIT_CONTAINER'>> {
  const status = await waitFor(context, body.containerId);
  return status === undefined || status < 0 ? {} : { exitStatus: status };
}

/** The handler of each read. Throws FileRefusal if a file cannot be read. */
export const AGENT_READS: { readonly [T in AgentOperatorResponseType]: Read<T> } = {
  GET_HEALTH: () => ({ healthy: true }),
  GET_FLAGS: ({ flags }) => ({ flags: Object.entries(flags()).map(([name, value]) => ({ name, value })) }),
  GET_VERSION: () => ({ versionInfo: { version: MESOS_VERSION, buildDate: '', buildTime: 0, buildUser: '' } }),
  GET_METRICS: ({ figures }) => ({ metrics: Object.entries(figures()).map(([name, value]) => ({ name, value })) }),
  GET_LOGGING_LEVEL: ({ level }) => ({ level: level.current }),
  LIST_FILES: async ({ files }, { body }) => ({ fileInfos: await files.list(body.path) }),
  READ_FILE: ({ files }, { body }) => files.read(body.path, body.offset, body.length),
  GET_STATE: ({ state }) => ({
    getTasks: describeTasks(state),
    getExecutors: describeExecutors(state),
    getFrameworks: describeFrameworks(state),
  }),
  GET_CONTAINERS(context, request) {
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
