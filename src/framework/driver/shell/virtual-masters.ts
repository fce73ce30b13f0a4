/** The masters of a test cluster in virtual time (src/library/testing/testing.ts), in place of addresses. */
import type { Runner } from '../../../platform/runner/runner.js';
import type { SchedulerEffect, SchedulerInput } from '../core/events.js';
import type { SchedulerState } from '../core/scheduler-state.js';
import type { MasterSource } from './master-source.js';

/** What a driver needs of its core. */
export type SchedulerCore = Pick<Runner<SchedulerState, SchedulerInput>, 'push' | 'now' | 'state' | 'stop'>;

/** Runs the core of a driver in the time of a test cluster, with connections to its masters. */
export type Drive = (
  state: SchedulerState,
  perform: (effect: SchedulerEffect) => void,
  fail: (error: unknown) => void,
) => SchedulerCore;

export interface VirtualMasters {
  readonly type: 'virtual';
  /** A `Drive`; its type is no part of the library. */
  readonly drive: unknown;
}

export const VIRTUAL_SOURCE: MasterSource = {
  addresses: ['master:5050'],
  towards: '127.0.0.1',
  tls: null,
  follow: () => Promise.resolve(),
  close: () => Promise.resolve(),
};
