/**
 * The commands of scenarios, one function each. Commands take no virtual time; only `advance` does, and processes
 * everything that is scheduled until then. docs/tools/scenarios.md lists them.
 */
import { ownValue } from '../../base/fields.js';
import type { RemovalRate } from '../../master/core/config.js';
import type { SchedulerCall } from '../../protocol/messages/messages.js';
import type { AgentId, ExecutorId, OfferId, TaskId } from '../../protocol/schema/schema.js';
import { TASK_STATES, type TaskState } from '../../protocol/messages/task.js';
import type { FrameworkProcess } from '../cluster/cluster.js';
import type { AgentProcess, ExecutorNode } from '../cluster/hosts.js';
import { parseRequest } from './demand-text.js';
import { accept, POLICY_NAMES } from '../faults/framework-state.js';
import type { DeliveryAction, LinkEnd } from '../cluster/network.js';
import type { Scenario } from './scenario.js';
import { argument, type Command, invalid, numberOption, oneOf, parseMs, parseNumber } from './script-parse.js';
import { SHOWS } from './script-show.js';
import { parseTask } from './script-tasks.js';
import { findOffer } from '../../master/core/offers/offer-table.js';

/** The operator calls of `operator-agent`. */
const AGENT_OPERATIONS = ['DEACTIVATE_AGENT', 'REACTIVATE_AGENT', 'DRAIN_AGENT', 'MARK_AGENT_GONE'] as const;

const STATES = Object.keys(TASK_STATES) as TaskState[];

type Run = (scenario: Scenario, command: Command) => void;

function framework(scenario: Scenario, command: Command): FrameworkProcess {
  const name = argument(command, 0, 'framework');
  const found = scenario.cluster.frameworks.get(name);
  if (found === undefined) throw invalid(command, `there is no framework ${name}`, 'add it with framework NAME');
  return found;
}

function agentProcess(scenario: Scenario, command: Command, name: string): AgentProcess {
  const found = scenario.cluster.agents.get(name);
  if (found === undefined) throw invalid(command, `there is no agent ${name}`, 'add it with agent NAME RESOURCES');
  return found.process;
}

function agentIdOf(scenario: Scenario, command: Command, name: string): AgentId {
  return agentProcess(scenario, command, name).state.info.id ?? ('unregistered' as AgentId);
}

function executor(scenario: Scenario, command: Command): ExecutorNode {
  const name = argument(command, 0, 'executor');
  const found = [...scenario.cluster.executors.values()].find((node) => node.name === name && !node.ended);
  if (found === undefined) throw invalid(command, `there is no executor ${name}`, 'name it AGENT/EXECUTOR');
  return found;
}

/** Offer ids of the leading master from short names, or `all`. */
function offerIds(scenario: Scenario, process: FrameworkProcess, text: string): OfferId[] {
  const held = [...process.state.offers.keys()];
  if (text === 'all') return held;
  const { id } = scenario.cluster.master.state.settings.masterInfo;
  return text.split(',').map((name) => `${id}-${name}` as OfferId);
}

function refuseSecondsOf(command: Command): number | undefined {
  const text = command.options.get('refuse');
  return text === undefined ? undefined : parseMs(command, text) / 1000;
}

function sendCall(process: FrameworkProcess, call: SchedulerCall): void {
  process.push({ type: 'CallRequested', at: process.now(), call });
}

function rolesFrom(command: Command): { roles?: string[] } {
  const roles = command.words.slice(1);
  return roles.length === 0 ? {} : { roles };
}

/** The given duration options in milliseconds, by the names of their settings. */
function settingsOf(command: Command, names: Readonly<Record<string, string>>): Record<string, number> {
  const settings: Record<string, number> = {};
  for (const [option, setting] of Object.entries(names)) {
    const text = command.options.get(option);
    if (text !== undefined) settings[setting] = parseMs(command, text);
  }
  return settings;
}

/** `1/10m`: one per ten minutes. */
function rateOf(command: Command): { agentRemovalRate?: RemovalRate } {
  const text = command.options.get('removal-rate');
  if (text === undefined) return {};
  const [count = '', per = ''] = text.split('/');
  return { agentRemovalRate: { count: parseNumber(command, count, 1), perMs: parseMs(command, per) } };
}

const runCluster: Run = (scenario, command) => {
  const { options } = command;
  if (scenario.hasCluster) throw invalid(command, 'the cluster exists already', 'write this command first');
  const limit = options.get('removal-limit');
  scenario.makeCluster({
    masters: numberOption(command, 'masters', 1, 1),
    ...settingsOf(command, { session: 'sessionMs', 'master-restart': 'restartMs' }),
    master: {
      ...settingsOf(command, {
        'offer-timeout': 'offerTimeoutMs',
        ping: 'agentPingTimeoutMs',
        'reregister-timeout': 'agentReregisterTimeoutMs',
        reoffer: 'reofferIntervalMs',
      }),
      ...(limit === undefined ? {} : { recoveryAgentRemovalLimit: parseNumber(command, limit) }),
      ...rateOf(command),
    },
    agent: settingsOf(command, { 'executor-timeout': 'executorRegistrationTimeoutMs' }),
  });
};

const runFramework: Run = (scenario, command) => {
  const { options } = command;
  const name = argument(command, 0, 'name');
  const failover = options.get('failover');
  const capabilities = (options.get('capabilities') ?? '').split(',').filter((text) => text !== '');
  const flags = new Set(command.words.slice(1));
  scenario.cluster.addFramework({
    name,
    info: {
      user: 'root',
      name,
      roles: (options.get('roles') ?? '*').split(','),
      capabilities: ['MULTI_ROLE', ...capabilities].map((type) => ({ type })),
      checkpoint: flags.has('checkpoint'),
      ...(failover === undefined ? {} : { failoverTimeoutSeconds: parseMs(command, failover) / 1000 }),
    },
    policy: oneOf(command, 'policy', options.get('policy'), POLICY_NAMES) ?? 'manual',
    seed: 1,
    backlog: numberOption(command, 'tasks', 0),
    acknowledges: !flags.has('no-acks'),
    reconnects: !flags.has('no-reconnects'),
  });
};

const runAccept: Run = (scenario, command) => {
  const process = framework(scenario, command);
  const ids = offerIds(scenario, process, argument(command, 1, 'offers'));
  const { state } = scenario.cluster.master;
  const agentName = command.options.get('agent');
  const held = ids.map((id) => process.state.offers.get(id)?.agentId ?? findOffer(state, id)?.agentId);
  const agentId = agentName === undefined ? held[0] : agentIdOf(scenario, command, agentName);
  if (agentId === undefined) throw invalid(command, 'the offer is unknown', 'set agent=NAME for an offer that is gone');
  const tasks = command.words.slice(2).map((text) => parseTask(command, text, agentId));
  const call = accept(
    ids.map((id) => ({ id })),
    tasks,
    refuseSecondsOf(command),
  );
  sendCall(process, tasks.length === 0 && call.type === 'ACCEPT' ? { ...call, operations: [] } : call);
};

const runDecline: Run = (scenario, command) => {
  const process = framework(scenario, command);
  const refuseSeconds = refuseSecondsOf(command);
  sendCall(process, {
    type: 'DECLINE',
    offerIds: offerIds(scenario, process, argument(command, 1, 'offers')),
    ...(refuseSeconds === undefined ? {} : { filters: { refuseSeconds } }),
  });
};

const runKill: Run = (scenario, command) => {
  const agentName = command.options.get('agent');
  sendCall(framework(scenario, command), {
    type: 'KILL',
    taskId: argument(command, 1, 'task') as TaskId,
    ...(agentName === undefined ? {} : { agentId: agentIdOf(scenario, command, agentName) }),
  });
};

/** `ack f1 t1`: the oldest unacknowledged update; `ack f1 t1 again=2`: the second update ever received. */
const runAck: Run = (scenario, command) => {
  const process = framework(scenario, command);
  const taskId = argument(command, 1, 'task') as TaskId;
  const record = process.state.tasks.get(taskId);
  const seen = scenario.uuids.get(`${process.name} ${taskId}`) ?? [];
  const waiting = process.state.unacknowledged;
  const index = waiting.findIndex((status) => status.taskId === taskId);
  const again = command.options.get('again');
  const uuid = again === undefined ? waiting[index]?.uuid : seen[Number(again) - 1];
  if (uuid === undefined || record === undefined) {
    throw invalid(command, 'there is no such status', 'see the output above');
  }
  if (again === undefined) waiting.splice(index, 1);
  sendCall(process, { type: 'ACKNOWLEDGE', agentId: record.agentId, taskId, uuid });
};

const runReconcile: Run = (scenario, command) => {
  const process = framework(scenario, command);
  const tasks = command.words.slice(1).map((id) => {
    const record = process.state.tasks.get(id as TaskId);
    return { taskId: id as TaskId, ...(record === undefined ? {} : { agentId: record.agentId }) };
  });
  sendCall(process, { type: 'RECONCILE', ...(tasks.length === 0 ? {} : { tasks }) });
};

const runTask: Run = (scenario, command) => {
  const taskId = argument(command, 0, 'task') as TaskId;
  const state = oneOf(command, 'state', argument(command, 1, 'state'), STATES)!;
  for (const { process } of scenario.cluster.executors.values()) {
    if (process?.state.tasks.has(taskId) !== true) continue;
    process.push({ type: 'TaskUpdateRequested', at: process.now(), taskId, state });
  }
};

function linksBetween(scenario: Scenario, command: Command): LinkEnd[] {
  const a = argument(command, 0, 'process');
  const b = argument(command, 1, 'process');
  return scenario.network.openLinks().filter((end) => {
    const names = [end.owner.name, end.peer.owner.name];
    return names.includes(a) && names.includes(b);
  });
}

function intercept(action: DeliveryAction): Run {
  return (scenario, command) => {
    const from = argument(command, 0, 'sender');
    const to = argument(command, 1, 'receiver');
    const type = argument(command, 2, 'type');
    scenario.interceptRules.push({ from, to, type, action, left: numberOption(command, 'times', 1, 1) });
  };
}

const runCrash: Run = (scenario, command) => {
  const name = argument(command, 0, 'process');
  const { agents, frameworks, masters } = scenario.cluster;
  if (masters.nodes.has(name)) masters.crash(name);
  else if (agents.has(name)) scenario.cluster.crashAgent(name);
  else if (frameworks.has(name)) frameworks.get(name)!.crash();
  else scenario.cluster.killExecutor(executor(scenario, command), numberOption(command, 'status', 9));
};

/**
 * `restart a1`: with an empty disk; `restart a1 disk`: with its checkpoints; `restart a1 reboot`: with its disk, but
 * without processes.
 */
const runRestart: Run = (scenario, command) => {
  const name = argument(command, 0, 'process');
  const { masters } = scenario.cluster;
  if (masters.nodes.has(name)) {
    masters.start(name);
    return;
  }
  agentProcess(scenario, command, name);
  const how = command.words[1] ?? 'nothing';
  if (how !== 'nothing' && how !== 'disk' && how !== 'reboot') {
    throw invalid(command, `there is no restart mode ${how}`, 'use nothing, disk or reboot');
  }
  scenario.cluster.restartAgent(name, how);
};

export const COMMANDS: Readonly<Record<string, Run>> = {
  cluster: runCluster,
  agent: (scenario, command) => {
    const attributes = command.options.get('attributes');
    scenario.cluster.addAgent(argument(command, 0, 'name'), argument(command, 1, 'resources'), attributes);
  },
  framework: runFramework,
  advance: (scenario, command) => {
    scenario.advance(parseMs(command, argument(command, 0, 'time')));
  },
  accept: runAccept,
  decline: runDecline,
  kill: runKill,
  ack: runAck,
  reconcile: runReconcile,
  revive: (scenario, command) => {
    sendCall(framework(scenario, command), { type: 'REVIVE', ...rolesFrom(command) });
  },
  demand: (scenario, command) => {
    const role = command.options.get('role') ?? '*';
    const demand = { [role]: command.words.slice(1).map(parseRequest) };
    sendCall(framework(scenario, command), { type: 'REVIVE', demand });
  },
  suppress: (scenario, command) => {
    sendCall(framework(scenario, command), { type: 'SUPPRESS', ...rolesFrom(command) });
  },
  teardown: (scenario, command) => {
    sendCall(framework(scenario, command), { type: 'TEARDOWN' });
  },
  shutdown: (scenario, command) => {
    const executorId = argument(command, 1, 'executor') as ExecutorId;
    const agentId = agentIdOf(scenario, command, argument(command, 2, 'agent'));
    sendCall(framework(scenario, command), { type: 'SHUTDOWN', executorId, agentId });
  },
  task: runTask,
  connect: (scenario, command) => {
    const process = framework(scenario, command);
    process.push({ type: 'ConnectRequested', at: process.now() });
  },
  disconnect: (scenario, command) => {
    const process = framework(scenario, command);
    for (const end of process.ends()) scenario.network.close(end, 'framework disconnects');
  },
  failover: (scenario, command) => {
    framework(scenario, command);
    scenario.cluster.failOverFramework(argument(command, 0, 'framework'));
  },
  break: (scenario, command) => {
    for (const end of linksBetween(scenario, command)) scenario.network.break(end);
  },
  partition: (scenario, command) => {
    scenario.network.cut(argument(command, 0, 'host'), argument(command, 1, 'host'));
  },
  heal: (scenario, command) => {
    scenario.network.heal(argument(command, 0, 'host'), argument(command, 1, 'host'));
  },
  crash: runCrash,
  restart: runRestart,
  freeze: (scenario, command) => {
    const name = argument(command, 0, 'process');
    const ms = parseMs(command, argument(command, 1, 'time'));
    const { agents, frameworks, masters } = scenario.cluster;
    if (masters.nodes.has(name)) masters.freeze(name, ms);
    else (agents.get(name)?.process ?? frameworks.get(name))?.freeze(ms);
  },
  hang: (scenario, command) => {
    const { process } = executor(scenario, command);
    process?.push({ type: 'HangRequested', at: process.now() });
  },
  lose: intercept('lose'),
  twice: intercept('twice'),
  hold: intercept('hold'),
  release: (scenario) => {
    scenario.network.release();
  },
  hide: (scenario, command) => {
    for (const what of command.words) scenario.hidden.add(what);
  },
  reveal: (scenario, command) => {
    for (const what of command.words) scenario.hidden.delete(what);
  },
  logs: (scenario) => {
    scenario.showsLogs = true;
  },
  weight: (scenario, command) => {
    const weights = [...command.options].map(([role, weight]) => ({ role, weight: parseNumber(command, weight) }));
    scenario.cluster.operate({ type: 'UPDATE_WEIGHTS', weights });
  },
  quota: (scenario, command) => {
    const configs = [...command.options].map(([role, cpus]) => {
      return { role, guarantees: { cpus: parseNumber(command, cpus) } };
    });
    scenario.cluster.operate({ type: 'UPDATE_QUOTA', configs, force: true });
  },
  'operator-agent': (scenario, command) => {
    const agentId = agentIdOf(scenario, command, argument(command, 1, 'agent'));
    const name = argument(command, 0, 'call').toUpperCase().replaceAll('-', '_');
    scenario.cluster.operate({ type: oneOf(command, 'call', name, AGENT_OPERATIONS)!, agentId });
  },
  'operator-teardown': (scenario, command) => {
    const { id } = framework(scenario, command).state;
    if (id !== null) scenario.cluster.operate({ type: 'TEARDOWN', frameworkId: id });
  },
  show: (scenario, command) => {
    for (const what of command.words) {
      const show = ownValue(SHOWS, what);
      if (show === undefined) throw invalid(command, `unknown view ${what}`, `show ${Object.keys(SHOWS).join(', ')}`);
      for (const line of show(scenario)) scenario.print(line);
    }
  },
};
