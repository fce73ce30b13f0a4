/**
 * A master core with its codec in one process: input and output are bytes; the registry is in memory and responds once
 * per turn. Turns have the same limit as in the real runner. The clock is advanced manually. Of all timers only the one
 * for allocation cycles is supported. `spentMs` has the CPU time by phase.
 */
import type { EngineFactory } from '../../../src/allocator/engine/engine.js';
import type { AgentCall, Message, SchedulerCall } from '../../../src/protocol/messages/messages.js';
import { decodeEach, encodeFrames } from '../../../src/protocol/codec/codec.js';
import { applyToRegistry, emptyRegistry } from '../../../src/protocol/stored/registry.js';
import type { RegistrySnapshot } from '../../../src/protocol/stored/registry-snapshot.js';
import { groupEffects, type LinkBatch } from '../../../src/platform/runner/runner.js';
import type { MasterEffect, MasterEvent } from '../../../src/master/core/events.js';
import type { MasterConfig } from '../../../src/master/core/config.js';
import { reduceMaster } from '../../../src/master/core/reduce.js';
import { createMaster } from '../../../src/master/core/create-master.js';
import type { MasterState } from '../../../src/master/core/state.js';
import { workMs } from '../../harness/cpu-clock.js';

const START_MS = 1_700_000_000_000;
const EVENTS_PER_TURN = 512;

export interface LinkFrame {
  readonly link: number;
  readonly frame: Uint8Array;
}

export class BenchMaster {
  readonly state: MasterState;
  readonly registry = emptyRegistry();
  /** Bytes sent, and registry writes. */
  sentBytes = 0;
  writes = 0;
  /** Called with each sent frame, if set. */
  onFrame: ((link: number, frame: Uint8Array) => void) | null = null;
  /** Takes the messages to send in place of the encoder, if set. */
  onSends: ((sends: readonly LinkBatch<Message>[]) => void) | null = null;
  /** Called with the input of each turn, if set. */
  onTurn: ((frames: readonly LinkFrame[]) => void) | null = null;
  nowMs = START_MS;
  readonly spentMs = { decode: 0, reduce: 0, allocate: 0, encode: 0 };
  private effects: MasterEffect[] = [];
  private inbox: LinkFrame[] = [];
  private allocateAtMs = Infinity;

  constructor(engine: EngineFactory, id: string, settings: Partial<MasterConfig> = {}) {
    this.state = createMaster({
      masterInfo: { id, ip: 0x0100007f, port: 5050, hostname: 'master' },
      startMs: START_MS,
      awaitsRegistry: true,
      allocator: { engine, seed: 1 },
      ...settings,
    });
    this.state.sendsFastForms = true;
  }

  recover(registry: RegistrySnapshot): void {
    this.event({ type: 'RegistryRecovered', at: this.nowMs, registry });
    this.endTurn();
  }

  open(link: number): void {
    this.event({ type: 'LinkOpened', at: this.nowMs, link, remote: `10.0.0.1:${link}` });
  }

  receive(link: number, frame: Uint8Array): void {
    this.inbox.push({ link, frame });
    if (this.inbox.length >= EVENTS_PER_TURN) this.endTurn();
  }

  /** Processes the input, then sends, stores and handles registry responses until nothing is left to do. */
  endTurn(frames: readonly LinkFrame[] = this.inbox): void {
    this.inbox = [];
    this.onTurn?.(frames);
    const decode = ({ link, frame }: LinkFrame) => ({ link, messages: decodeEach(frame, true) as Message[] });
    this.endTurnWith(this.measured('decode', () => frames.map(decode)));
  }

  /** As `endTurn`, with decoded input. */
  endTurnWith(received: readonly LinkBatch<Message>[]): void {
    this.measured('reduce', () => {
      for (const { link, messages } of received) {
        for (const message of messages as readonly (AgentCall | SchedulerCall)[]) {
          this.event({ type: 'MessageReceived', at: this.nowMs, link, message });
        }
      }
    });
    if (this.allocateAtMs <= this.nowMs) this.allocateNow();
    while (this.effects.length > 0) {
      const { sends, rest } = groupEffects<MasterEffect, Message>(this.effects);
      this.effects = [];
      if (this.onSends === null) this.encode(sends);
      else this.onSends(sends);
      const stores = rest.filter((effect) => effect.type === 'StoreRegistry');
      if (stores.length > 0) this.writes++;
      for (const { store, operations } of stores) {
        const ok = operations.map((one) => applyToRegistry(this.registry, one)).every((outcome) => outcome.ok);
        this.event({ type: 'RegistryStored', at: this.nowMs, store, ok });
      }
    }
  }

  private encode(sends: readonly LinkBatch<Message>[]): void {
    const frames = this.measured('encode', () => sends.map(({ messages }) => encodeFrames(messages)));
    for (const [i, { link }] of sends.entries()) {
      for (const frame of frames[i]!) {
        this.sentBytes += frame.length;
        this.onFrame?.(link, frame);
      }
    }
  }

  private measured<T>(part: keyof BenchMaster['spentMs'], step: () => T): T {
    const beforeMs = workMs();
    const result = step();
    this.spentMs[part] += workMs() - beforeMs;
    return result;
  }

  allocate(): void {
    this.allocateNow();
    this.endTurn();
  }

  private allocateNow(): void {
    this.allocateAtMs = Infinity;
    this.measured('allocate', () => this.event({ type: 'TimerFired', at: this.nowMs, timer: 'allocate' }));
  }

  /** Handles timers immediately, as the runner does. */
  private event(event: MasterEvent): void {
    const from = this.effects.length;
    reduceMaster(this.state, event, this.effects);
    for (let i = from; i < this.effects.length; i++) {
      const effect = this.effects[i]!;
      if (effect.type === 'SetTimer' && effect.timer === 'allocate') this.allocateAtMs = effect.atMs;
      else if (effect.type === 'ClearTimer' && effect.timer === 'allocate') this.allocateAtMs = Infinity;
    }
  }
}
