/**
 * A master core in virtual time whose peers are functions: connections never break, and registry writes succeed
 * immediately.
 */
import type { LinkId } from '../../base/core.js';
import { defined } from '../../base/defined.js';
import type { MasterConfig } from '../../master/core/config.js';
import type { MasterEffect, MasterEvent, OperatorCall } from '../../master/core/events.js';
import { reduceMaster } from '../../master/core/reduce.js';
import { createMaster } from '../../master/core/create-master.js';
import type { MasterState } from '../../master/core/state.js';
import type { AgentCall, AgentEvent, SchedulerCall, SchedulerEvent } from '../../protocol/messages/messages.js';
import { createRunner } from '../../platform/runner/runner.js';
import type { World } from '../cluster/world.js';
import { createSkippingCore } from './idle-time.js';

export type ToMaster = SchedulerCall | AgentCall;
export type FromMaster = SchedulerEvent | AgentEvent;
export type MasterObserver = (event: MasterEvent, effects: readonly MasterEffect[], from: number) => void;

export interface VirtualMaster {
  readonly state: MasterState;
  /** Opens a connection; `receive` gets the messages of one turn. Returns the function to send messages. */
  connect(remote: string, receive: (messages: readonly FromMaster[]) => void): (message: ToMaster) => void;
  operate(call: OperatorCall): void;
}

/** All messages sent to the master at one time arrive as one event, in the order of sending. */
interface MessageBatch {
  readonly atMs: number;
  readonly messages: { readonly link: LinkId; readonly message: ToMaster }[];
}

export interface VirtualMasterOptions {
  readonly world: World;
  readonly config: Omit<MasterConfig, 'masterInfo' | 'startMs'>;
  /** Message latency in milliseconds. */
  readonly latencyMs: number;
  /** Rewrites messages to the master; absent: unchanged. */
  readonly rewrite?: ((message: ToMaster) => ToMaster) | undefined;
  /** Called for each event of the master with its effects, `effects[from]` and after. */
  readonly observe?: MasterObserver | undefined;
  /** As for `createSkippingCore`; absent: the master runs all its timers. */
  readonly quietUntilMs?: (() => number) | undefined;
}

export function createVirtualMaster({
  world,
  config,
  latencyMs,
  rewrite,
  observe,
  quietUntilMs,
}: VirtualMasterOptions): VirtualMaster {
  const receivers = new Map<LinkId, (messages: readonly FromMaster[]) => void>();
  const masterInfo = { id: 'M', ip: 0x0100007f, port: 5050, hostname: 'master' };
  const state = createMaster({ ...config, masterInfo, startMs: world.nowMs });
  const runner = createRunner<MasterState, MasterEvent, MasterEffect, FromMaster>({
    core: quietUntilMs === undefined ? { reduce: reduceMaster } : createSkippingCore(quietUntilMs),
    state,
    clock: {
      nowMs: () => world.nowMs,
      wakeAt: (atMs, callback) => world.schedule(atMs, callback),
      defer: (callback) => void world.schedule(world.nowMs, callback),
    },
    ...defined({ observe }),
    queueLimit: Infinity,
    perform({ sends, rest }) {
      if (sends.length > 0) {
        world.schedule(world.nowMs + latencyMs, () => {
          for (const { link, messages } of sends) receivers.get(link)?.(messages);
        });
      }
      for (const effect of rest) {
        if (effect.type !== 'StoreRegistry') continue;
        runner.push({ type: 'RegistryStored', at: world.nowMs, store: effect.store, ok: true });
      }
    },
  });
  let requests = 0;
  let batch: MessageBatch | null = null;
  return {
    state,
    connect(remote, receive) {
      const link = receivers.size + 1;
      receivers.set(link, receive);
      runner.push({ type: 'LinkOpened', at: world.nowMs, link, remote });
      return (message) => {
        const atMs = world.nowMs + latencyMs;
        if (batch?.atMs !== atMs) {
          const newBatch: MessageBatch = { atMs, messages: [] };
          batch = newBatch;
          world.schedule(atMs, () => {
            if (batch === newBatch) batch = null;
            for (const item of newBatch.messages) runner.push({ type: 'MessageReceived', at: world.nowMs, ...item });
          });
        }
        batch.messages.push({ link, message: rewrite?.(message) ?? message });
      };
    },
    operate(call) {
      runner.push({ type: 'OperatorCalled', at: world.nowMs, request: ++requests, call });
    },
  };
}
