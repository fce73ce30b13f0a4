/**
 * The job controller of a simulated master: a process of its own on the master's host, which ends with the master. Both
 * write to the registry in order.
 */
import { AGENT_POLL_MS, watchAgents } from '../../jobs/core/agent-watch.js';
import type { ControllerEffect, ControllerEvent, WebhookResult } from '../../jobs/core/events.js';
import { createController } from '../../jobs/core/create.js';
import { reduceController } from '../../jobs/core/reduce.js';
import type { ControllerState } from '../../jobs/core/state.js';
import { nameSalt } from '../../base/mix32.js';
import type { MasterState } from '../../master/core/state.js';
import type { StoredNotification } from '../../protocol/stored/jobs.js';
import { restoreRegistry } from '../../protocol/stored/registry-snapshot.js';
import { timeZones } from '../../platform/runner/time-zones.js';
import type { Network } from './network.js';
import { type Process, type ProcessOptions, startProcess } from './process.js';
import type { DiskRegistrar } from './registry-disk.js';

export type ControllerProcess = Process<ControllerState, ControllerEvent>;
export type JobAnswer = Extract<ControllerEffect, { type: 'AnswerJobCall' }>;

/** The server of all webhooks. */
export type Webhook = (notification: StoredNotification) => WebhookResult;

type Common = Omit<ProcessOptions<ControllerState, ControllerEvent, ControllerEffect>, 'core' | 'state' | 'perform'>;

export interface JobControllerOptions {
  readonly common: Common;
  readonly network: Network;
  /** The address of its master. */
  readonly master: string;
  readonly masterState: MasterState;
  readonly registrar: DiskRegistrar;
  readonly answered: (answer: JobAnswer) => void;
  readonly webhook: Webhook;
}

export function startJobController(options: JobControllerOptions): ControllerProcess {
  const { common, network, master, registrar, answered, webhook } = options;
  const { jobs } = restoreRegistry(registrar.snapshot);
  const { nowMs } = common.world;
  const seed = nameSalt(`${common.name} ${nowMs}`);
  const listAgents = watchAgents(options.masterState);
  const reportAgents = (isForced: boolean): void => {
    const list = listAgents(isForced);
    if (list !== null) process.push({ type: 'AgentsChanged', at: process.now(), list });
  };
  const poll = (): void => {
    if (!process.alive) return;
    reportAgents(false);
    common.world.schedule(common.world.nowMs + AGENT_POLL_MS, poll);
  };
  const process: ControllerProcess = startProcess<ControllerState, ControllerEvent, ControllerEffect>({
    ...common,
    core: { reduce: reduceController },
    state: createController({ principal: null, user: 'root', master, timeZones, seed, nowMs, registry: jobs }),
    perform: (effect, self) => {
      if (effect.type === 'AnswerJobCall') answered(effect);
      else if (effect.type === 'ListAgents') reportAgents(true);
      else if (effect.type === 'ConnectMaster') connect(network, self, effect.address);
      else if (effect.type === 'PostWebhook') {
        self.push({ type: 'WebhookPosted', at: self.now(), name: effect.name, result: webhook(effect.notification) });
      } else if (effect.type === 'StoreJobs') {
        const { write, operations } = effect;
        registrar.store(operations, () => self.push({ type: 'JobsStored', at: self.now(), write }));
      }
    },
  });
  process.push({ type: 'Started', at: process.now() });
  poll();
  return process;
}

function connect(network: Network, process: ControllerProcess, address: string): void {
  network.connect(process, address, (end) => {
    if (end?.open === true && process.alive) {
      process.push({ type: 'MasterLinkOpened', at: process.now(), link: process.adopt(end), master: address });
    } else if (process.alive) process.push({ type: 'MasterUnreachable', at: process.now(), reason: 'no connection' });
  });
}
