/**
 * `mete tasks --all`: reads the lists of the master task by task, merges them and prints them in batches, so that
 * memory does not depend on the number of tasks.
 */
import { MeteError } from '../../../base/errors.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import type { CommandContext } from '../context.js';
import type { MasterClient } from '../master-client.js';
import { LISTS } from '../../common/task-lists.js';
import { limitOf, matches, parametersOf, sortKey, type TaskFilters, taskRows } from './task-list.js';

/** Number of tasks that are printed together. */
export const BATCH = 10_000;

/** How the master's lists begin. */
const HEAD = /^\{"total":(\d+),"tasks":\[/;
const MAX_HEAD = 64;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN = 0x7b;
const CLOSE = 0x7d;

/** Finds the objects of a list in text that arrives in pieces. */
class ObjectSplitter {
  #rest = '';
  #at = 0;
  #depth = 0;
  #start = 0;
  #isString = false;

  /** The objects that are complete with this piece, as JSON. */
  add(piece: string): string[] {
    const text = this.#rest + piece;
    const found: string[] = [];
    let at = this.#at;
    for (; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (this.#isString) {
        if (code === BACKSLASH) at++;
        else if (code === QUOTE) this.#isString = false;
      } else if (code === QUOTE) {
        this.#isString = true;
      } else if (code === OPEN) {
        if (this.#depth++ === 0) this.#start = at;
      } else if (code === CLOSE && --this.#depth === 0) {
        found.push(text.slice(this.#start, at + 1));
        this.#start = at + 1;
      }
    }
    this.#rest = text.slice(this.#start);
    this.#at = at - this.#start;
    this.#start = 0;
    return found;
  }
}

/** One of the master's lists, in its order. */
interface TaskStream {
  readonly total: number;
  /** The next task; undefined at the end. */
  readonly next: () => Promise<TaskJson | undefined>;
  readonly close: () => Promise<unknown>;
}

async function openStream(chunks: AsyncIterable<Uint8Array>): Promise<TaskStream> {
  const decoder = new TextDecoder();
  const iterator = chunks[Symbol.asyncIterator]();
  const splitter = new ObjectSplitter();
  let text = '';
  let head = HEAD.exec(text);
  while (head === null) {
    const { value, done } = (await iterator.next()) as IteratorResult<Uint8Array, undefined>;
    if (done === true || text.length > MAX_HEAD) {
      await iterator.return?.();
      const reason = 'the response has no list of tasks';
      const hint = 'check the version of the master: mete state';
      throw new MeteError('INVALID_MESSAGE', { field: 'master', value: text.slice(0, 80), reason, hint });
    }
    text += decoder.decode(value, { stream: true });
    head = HEAD.exec(text);
  }
  let ready = splitter.add(text.slice(head[0].length));
  let used = 0;
  return {
    total: Number(head[1]),
    async next() {
      while (used === ready.length) {
        const { value, done } = (await iterator.next()) as IteratorResult<Uint8Array, undefined>;
        if (done === true) return undefined;
        ready = splitter.add(decoder.decode(value, { stream: true }));
        used = 0;
      }
      return JSON.parse(ready[used++]!) as TaskJson;
    },
    close: async () => iterator.return?.(),
  };
}

/** Merges the lists, newest first. */
async function* merged(streams: readonly TaskStream[]): AsyncGenerator<TaskJson> {
  const heads = await Promise.all(streams.map((stream) => stream.next()));
  for (;;) {
    let newest = -1;
    heads.forEach((task, i) => {
      if (task !== undefined && (newest < 0 || sortKey(task) > sortKey(heads[newest]!))) newest = i;
    });
    if (newest < 0) return;
    yield heads[newest]!;
    heads[newest] = await streams[newest]!.next();
  }
}

interface Printer {
  readonly add: (tasks: readonly TaskJson[]) => void;
  /** Prints the last tasks. */
  readonly end: (tasks: readonly TaskJson[]) => void;
}

/** Prints the parts of a list: a table, or `{"total": …, "tasks": […]}`. */
function printerOf(isJson: boolean, total: number, context: CommandContext): Printer {
  let isFirst = true;
  const add = (tasks: readonly TaskJson[]): void => {
    if (isJson) {
      const items = tasks.map((task) => JSON.stringify(task, null, 2).replace(/^/gm, '    '));
      const before = isFirst ? `{\n  "total": ${total},\n  "tasks": [\n` : items.length === 0 ? '' : ',\n';
      context.write(before + items.join(',\n'));
    } else {
      const text = taskRows(tasks, context);
      // The columns are named once.
      if (isFirst) context.out(text);
      else if (tasks.length > 0) context.out(text.slice(text.indexOf('\n') + 1));
    }
    isFirst = false;
  };
  return {
    add,
    end: (tasks) => {
      add(tasks);
      if (isJson) context.write('\n  ]\n}\n');
    },
  };
}

/** Returns the number of tasks that match, and of those printed. Throws MeteError. */
export async function printAllTasks(
  request: MasterClient,
  filters: TaskFilters & { readonly json?: boolean },
  context: CommandContext,
): Promise<{ readonly total: number; readonly shown: number }> {
  const limit = limitOf(filters);
  const parameters = await parametersOf(request, filters);
  const query = new URLSearchParams({ ...parameters, limit: String(limit) }).toString();
  const streams = await Promise.all(
    LISTS.map((list) => request(`/tasks/${list}?${query}`, undefined, openStream) as Promise<TaskStream>),
  );
  const total = streams.reduce((sum, stream) => sum + stream.total, 0);
  const printer = printerOf(filters.json === true, total, context);
  let batch: TaskJson[] = [];
  let shown = 0;
  try {
    for await (const task of merged(streams)) {
      if (!matches(parameters, task)) continue;
      if (shown === limit) break;
      shown++;
      batch.push(task);
      if (batch.length < BATCH) continue;
      printer.add(batch);
      batch = [];
    }
  } finally {
    await Promise.all(streams.map((stream) => stream.close()));
  }
  printer.end(batch);
  return { total, shown };
}
