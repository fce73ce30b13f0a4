/**
 * Lines redrawn in place on a terminal, for progress and watched tables. If the output is not a terminal, changed lines
 * are appended. Redraws are rate limited, but the latest lines are always drawn in the end. The cursor stays visible,
 * so a killed process leaves the terminal usable.
 */
import { createLogUpdate } from 'log-update';
import { startTimer } from '../../base/long-timer.js';

export interface LiveDisplay {
  /** Whether lines are redrawn; if not, callers may print less. */
  readonly redraws: boolean;
  /** Replaces the lines. */
  show(lines: readonly string[]): void;
  /** Prints a permanent line above the redrawn ones. */
  say(line: string): void;
  /** Removes the redrawn lines, so that others can be printed to the same terminal. */
  clear(): void;
  /** Draws the latest lines and stops redrawing. */
  close(): void;
}

type Target = NodeJS.WritableStream & {
  readonly isTTY?: boolean;
  /** 0, like `rows`, if the terminal size is unknown. */
  readonly columns?: number;
  readonly rows?: number;
};

/** The timer used for redraws. */
export interface LiveClock {
  after(milliseconds: number, run: () => void): () => void;
}

const REDRAW_MS = 80;
/** Interval of progress lines in a file or pipe. */
const APPEND_MS = 3000;
const DEFAULT_COLUMNS = 80;
const DEFAULT_ROWS = 24;

const REAL_CLOCK: LiveClock = {
  after(milliseconds, run) {
    const timer = startTimer(run, milliseconds).unref();
    return () => clearTimeout(timer);
  },
};

/**
 * Live lines for synchronous work that blocks the event loop: due redraws run when lines are shown. `nowMs` is a
 * monotonic clock. Without a terminal, lines are printed every few seconds, so short work prints none.
 */
export function createSyncLiveDisplay(
  target: Target = process.stderr,
  nowMs = (): number => performance.now(),
): LiveDisplay {
  if (target.isTTY !== true) return createProgressLog(target, nowMs);

  let waiting: { readonly atMs: number; readonly run: () => void } | null = null;
  const live = createLiveDisplay(target, {
    after(milliseconds, run) {
      waiting = { atMs: nowMs() + milliseconds, run };
      return () => (waiting = null);
    },
  });
  return {
    ...live,
    show(lines) {
      live.show(lines);
      if (waiting === null || nowMs() < waiting.atMs) return;
      const { run } = waiting;
      waiting = null;
      run();
    },
  };
}

/** Appends the lines at most every few seconds, also on a terminal. */
export function createProgressLog(
  target: Target = process.stderr,
  nowMs = (): number => performance.now(),
): LiveDisplay {
  const display = appendingDisplay(target);
  let shownMs = nowMs();
  return {
    ...display,
    show(lines) {
      if (nowMs() - shownMs < APPEND_MS) return;

      shownMs = nowMs();
      display.show(lines);
    },
  };
}

function cutTo(line: string, columns: number): string {
  const characters = [...line];
  return characters.length < columns ? line : `${characters.slice(0, Math.max(0, columns - 2)).join('')}…`;
}

/** The first lines that fit the terminal, with the number of the others: log-update would keep the last ones. */
function cutToRows(lines: readonly string[], rows: number): readonly string[] {
  // The cursor is below the last line.
  const most = Math.max(1, rows - 1);
  if (lines.length <= most) return lines;
  return [...lines.slice(0, most - 1), `… and ${lines.length - most + 1} more lines`];
}

function appendingDisplay(target: Target): LiveDisplay {
  let last = '';
  const say = (line: string): void => void target.write(`${line}\n`);
  return {
    redraws: false,
    show(lines) {
      const text = lines.join('\n');
      if (text !== last) say(text);
      last = text;
    },
    say,
    clear: () => undefined,
    close: () => undefined,
  };
}

/** The stream with a default size if it reports 0 rows or columns; log-update draws nothing on 0 rows. */
function screenOf(target: Target): NodeJS.WritableStream {
  const screen = {
    write: (text: string) => target.write(text),
    get columns() {
      return target.columns || DEFAULT_COLUMNS;
    },
    get rows() {
      return target.rows || DEFAULT_ROWS;
    },
  };
  return screen as unknown as NodeJS.WritableStream;
}

/** Live lines on a stream; default: standard error. */
export function createLiveDisplay(target: Target = process.stderr, clock: LiveClock = REAL_CLOCK): LiveDisplay {
  if (target.isTTY !== true) return appendingDisplay(target);
  const update = createLogUpdate(screenOf(target), { showCursor: true });
  let shown: readonly string[] = [];
  let isStale = false;
  let cancel: (() => void) | null = null;
  let isOpen = true;
  const draw = (): void => {
    isStale = false;
    const columns = target.columns || DEFAULT_COLUMNS;
    const rows = target.rows || DEFAULT_ROWS;
    update(
      cutToRows(shown, rows)
        .map((line) => cutTo(line, columns))
        .join('\n'),
    );
  };
  const drawSoon = (): void => {
    isStale = true;
    if (cancel !== null) return;
    draw();
    cancel = clock.after(REDRAW_MS, () => {
      cancel = null;
      if (isStale) drawSoon();
    });
  };
  return {
    redraws: true,
    show(lines) {
      if (!isOpen) return;
      shown = lines;
      drawSoon();
    },
    say(line) {
      update.clear();
      target.write(`${line}\n`);
      if (isOpen && shown.length > 0) draw();
    },
    clear() {
      shown = [];
      isStale = false;
      update.clear();
    },
    close() {
      if (!isOpen) return;
      isOpen = false;
      cancel?.();
      if (isStale) draw();
      update.done();
    },
  };
}
