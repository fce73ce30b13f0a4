/**
 * Types shared by all cores. A core is a function `reduce(state, event, effects)`: it changes its state and appends the
 * actions to take to `effects`. It never waits, reads no clock (`event.at` is the time) and uses no randomness. Its
 * driver (a runner with real sockets, or the simulator) numbers the connections, keeps the timers, and performs the
 * effects after `reduce` has returned.
 */

/** Number of a connection, assigned by the driver and never reused. */
export type LinkId = number;

/** Events from every driver. `M` is the union of the messages of the core; `at` is in milliseconds. */
export type DriverEvent<M> =
  | { readonly type: 'LinkOpened'; readonly at: number; readonly link: LinkId; readonly remote: string }
  | {
      readonly type: 'LinkClosed';
      readonly at: number;
      readonly link: LinkId;
      readonly reason: string;
      /** This side has closed it because the peer was silent. */
      readonly isTimeout?: true;
    }
  | { readonly type: 'MessageReceived'; readonly at: number; readonly link: LinkId; readonly message: M }
  | { readonly type: 'TimerFired'; readonly at: number; readonly timer: string };

/**
 * Effects that every driver supports. Setting an existing timer replaces it; clearing an unknown timer does nothing.
 */
export type DriverEffect<M> =
  | { readonly type: 'Send'; readonly link: LinkId; readonly message: M }
  | { readonly type: 'CloseLink'; readonly link: LinkId; readonly reason: string; readonly isRefusal?: boolean }
  | { readonly type: 'SetTimer'; readonly timer: string; readonly atMs: number }
  | { readonly type: 'ClearTimer'; readonly timer: string }
  | { readonly type: 'Log'; readonly level: LogLevel; readonly text: string; readonly fields?: LogFields };

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';
export type LogFields = Readonly<Record<string, string | number | boolean | undefined>>;
export type LogFunction = (level: LogLevel, text: string, fields?: LogFields) => void;

/** The interface between a state machine and its driver. */
export interface Core<State, Event, Effect> {
  readonly reduce: (state: State, event: Event, effects: Effect[]) => void;
}
