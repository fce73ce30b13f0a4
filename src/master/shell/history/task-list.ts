/**
 * The tasks of a period, a page at a time. All pages have the order of the moment of the first: a task that ends
 * between two requests keeps its place, so none is listed twice.
 */
import { MAX_VALUES, parseLimitedJson } from '../../../base/parse-limits.js';
import { matcherOf } from '../../../base/search-words.js';
import { rejectValue } from '../../../platform/settings/setting.js';
import type { HistoryTaskJson } from '../../../protocol/history-responses.js';
import { viewExit } from '../../../protocol/messages/command-exit.js';
import { hasReleasedResources } from '../../core/usage.js';
import type { Times } from './block.js';
import type { Reader } from './history.js';
import { addressOf, filterOf, msWithin, overlaps, type Query, rounded, usedOf, userOf } from './query.js';
import { copyOf, type HistoryRecord, keyOf } from './record.js';

/** The place of a task in the order. */
interface Position {
  /** Not later than the moment of the first page. */
  readonly endMs: number;
  readonly startMs: number;
  readonly key: string;
}

export interface Cursor extends Position {
  /** The moment of the first page. */
  readonly atMs: number;
}

export interface ListQuery extends Query {
  readonly limit: number;
  readonly after?: Cursor | undefined;
  /** Words that the texts of a task must contain. */
  readonly search?: string | undefined;
}

interface Entry extends Position {
  readonly record: HistoryRecord;
}

function printCursor({ atMs, endMs, startMs, key }: Cursor): string {
  return Buffer.from(JSON.stringify([atMs, endMs, startMs, key])).toString('base64url');
}

/** Throws MeteError (INVALID_ARGUMENT). */
export function parseCursor(text: string): Cursor {
  try {
    const [atMs, endMs, startMs, key] = parseLimitedJson(
      Buffer.from(text, 'base64url').toString(),
      MAX_VALUES.item,
    ) as unknown[];
    const hasTimes = typeof atMs === 'number' && typeof endMs === 'number' && typeof startMs === 'number';
    if (hasTimes && typeof key === 'string') return { atMs, endMs, startMs, key };
  } catch {
    // Rejected below.
  }
  return rejectValue('after', text, 'it is not a position in the list', 'pass the field next of the previous response');
}

/** Negative if `a` comes first. */
function compare(a: Position, b: Position): number {
  return b.endMs - a.endMs || b.startMs - a.startMs || (a.key < b.key ? -1 : a.key > b.key ? 1 : 0);
}

function textOf({ id, name, owner, agent, state, reason, message }: HistoryRecord): string {
  return [id, name, owner.job, owner.role, userOf(owner), addressOf(agent), state, reason, message].join('\n');
}

export class TaskListReader implements Reader {
  private readonly entries: Entry[] = [];
  private readonly matches: (record: HistoryRecord) => boolean;
  private readonly atMs: number;
  /** The first task after the page, as far as is known. */
  private beyond: Position | null = null;

  constructor(
    private readonly query: ListQuery,
    readonly nowMs: number,
  ) {
    const passes = filterOf(query);
    const hasWords = matcherOf(query.search ?? '');
    this.matches = hasWords === null ? passes : (record) => passes(record) && hasWords(textOf(record));
    this.atMs = query.after?.atMs ?? nowMs;
  }

  wants(times: Times): boolean {
    const { query, atMs } = this;
    if (!overlaps(query, times) || Math.min(times.firstEndMs, atMs) > (query.after?.endMs ?? Infinity)) return false;
    if (this.entries.length > query.limit + (this.beyond === null ? 0 : 1)) this.cut();
    return times.lastEndMs >= (this.beyond?.endMs ?? 0);
  }

  add(record: HistoryRecord): void {
    const {
      query: { after, limit },
      beyond,
      atMs,
    } = this;
    const endMs = Math.min(record.endMs, atMs);
    if (endMs > (after?.endMs ?? Infinity) || endMs < (beyond?.endMs ?? 0)) return;
    const { startMs } = record;
    // Totals have no agent.
    if (startMs > atMs || record.agent.id === undefined || !this.matches(record)) return;
    const position = { endMs, startMs, key: keyOf(record) };
    if ((after !== undefined && compare(position, after) <= 0) || (beyond !== null && compare(position, beyond) > 0)) {
      return;
    }
    const copy = copyOf(record);
    this.entries.push({ endMs, startMs, key: keyOf(copy), record: copy });
    if (this.entries.length > 2 * limit + 1000) this.cut();
  }

  /** The page, and the parameter `after` of the next one. */
  result(): { readonly records: readonly HistoryRecord[]; readonly next: string | undefined } {
    this.cut();
    const page = this.entries.slice(0, this.query.limit);
    const next = this.beyond === null ? undefined : printCursor({ ...page.at(-1)!, atMs: this.atMs });
    return { records: page.map(({ record }) => record), next };
  }

  /** Keeps the page and one more task. */
  private cut(): void {
    const {
      entries,
      query: { limit },
    } = this;
    entries.sort(compare).splice(limit + 1);
    this.beyond = entries[limit] ?? null;
  }
}

export function viewRecord(record: HistoryRecord, query: Query): HistoryTaskJson {
  const { id, name, owner, agent, state, reason, message, amounts } = record;
  const ms = msWithin(query, record);
  return {
    id,
    name,
    job: owner.job,
    framework_id: owner.frameworkId,
    framework_name: owner.framework,
    ...(owner.runsJobs === true ? { of_job: true } : {}),
    role: owner.role,
    user: userOf(owner),
    agent_id: agent.id ?? '',
    agent: addressOf(agent),
    start: Math.round(record.startMs) / 1000,
    ...(hasReleasedResources(state) ? { end: Math.round(record.endMs) / 1000 } : {}),
    state,
    ...(reason === '' ? {} : { reason }),
    ...(message === '' ? {} : { message }),
    resources: Object.fromEntries([...amounts].map(([kind, milli]) => [kind, rounded(milli / 1000)])),
    ...usedOf(
      [...amounts].map(([kind, milli]) => [kind, milli * ms] as const),
      query.prices,
    ),
    ...(record.tasks === 0 ? { continued: true } : {}),
    ...viewExit(record.exit),
    launched: record.startMs / 1000,
  };
}
