/** What srun and the runner of its tasks on a node send each other. `task` numbers the tasks of that runner. */
import type { WindowSize } from '../../containers/launch/attached-process.js';

/** Raise it with every change of these messages or their framing: a node may run another version of mete. */
export const STEP_PROTOCOL = '1';

export type OutputStream = 'stdout' | 'stderr';

export type Variables = Readonly<Record<string, string>>;

export interface TaskLaunch {
  readonly words: readonly string[];
  /** They override those that the runner has got with `export`. */
  readonly env: Variables;
  /** Which variables of the runner it also gets: all, or only those that describe the node, such as its GPUs. */
  readonly inherits: 'all' | 'node';
  /** `inherit`: that of the runner. */
  readonly input: 'pipe' | 'inherit' | 'ignore';
  /** REQUIRES: `input` is `pipe`. */
  readonly terminal?: WindowSize | undefined;
  /** Its rank, if it gets a connection to the PMI server. */
  readonly pmiRank?: number | undefined;
}

/** Each stream has one piece in flight: the next follows `…-taken`. So a stream that waits delays no other message. */
export type TaskOrder =
  | { readonly type: 'start'; readonly launch: TaskLaunch }
  | { readonly type: 'input' | 'pmi'; readonly data: Uint8Array }
  | { readonly type: 'end-input' }
  | { readonly type: 'output-taken'; readonly stream: OutputStream }
  | { readonly type: 'resize'; readonly size: WindowSize }
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals };

export type TaskReport =
  | { readonly type: 'output'; readonly stream: OutputStream; readonly data: Uint8Array }
  | { readonly type: 'input-taken' }
  | { readonly type: 'pmi'; readonly data: Uint8Array }
  | { readonly type: 'needs-pmix' }
  | { readonly type: 'exited'; readonly status: number }
  | { readonly type: 'not-started'; readonly reason: string };

export type Order =
  | (TaskOrder & { readonly task: number })
  /** The variables of all tasks that follow. They may be large, so a node gets them once. */
  | { readonly type: 'export'; readonly env: Variables }
  /** All tasks have ended, and no other one follows. */
  | { readonly type: 'finish' };

export type Report = TaskReport & { readonly task: number };
