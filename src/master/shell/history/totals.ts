/**
 * Totals replace the records that the bounds drop: one for each owner, state and hour. They are records themselves,
 * with the average amounts of their period, so queries need not tell them apart.
 *
 * The time of a task is split at whole hours: the part before the first, the whole hours, and the rest. Its use of
 * resources is even during the whole hours, so tasks with the same ones have one total, however many hours these are.
 */
import { NO_EXIT } from '../../../protocol/messages/command-exit.js';
import type { Quantities } from '../../../resources/quantities.js';
import { type HistoryRecord, memoized, NOWHERE, type Owner } from './record.js';

export const HOUR_MS = 3_600_000;

/** Sums amounts multiplied by times. Consecutive tasks often share their amounts. */
export class UsageSum {
  /** There are few resources, and numbers in an array need no allocation. */
  private readonly names: string[] = [];
  private readonly sums: number[] = [];
  private amounts: Quantities | null = null;
  private ms = 0;

  add(amounts: Quantities, ms: number): void {
    if (amounts !== this.amounts) this.begin(amounts);
    this.ms += ms;
  }

  /** Thousandths multiplied by milliseconds, by resource. */
  total(): ReadonlyMap<string, number> {
    this.begin(null);
    return new Map(this.names.map((name, i) => [name, this.sums[i]!]));
  }

  private begin(next: Quantities | null): void {
    const { names, sums, amounts, ms } = this;
    this.amounts = next;
    this.ms = 0;
    if (amounts === null || ms === 0) return;
    for (const [name, milli] of amounts) {
      const at = names.indexOf(name);
      if (at >= 0) sums[at]! += milli * ms;
      else sums[names.push(name) - 1] = milli * ms;
    }
  }
}

interface Total {
  readonly owner: Owner;
  readonly state: HistoryRecord['state'];
  /** The hours in which its period begins and ends. */
  readonly firstHour: number;
  readonly lastHour: number;
  startMs: number;
  endMs: number;
  tasks: number;
  readonly usage: UsageSum;
}

interface OwnerTotals {
  readonly owner: Owner;
  readonly totals: Map<string, Total>;
  latest: Total | null;
}

export class Totals {
  private readonly byText = new Map<string, OwnerTotals>();
  /** Each block has objects of its own for equal owners. */
  private readonly totalsOf = memoized((owner: Owner): OwnerTotals => {
    const text = JSON.stringify(owner);
    if (!this.byText.has(text)) this.byText.set(text, { owner, totals: new Map(), latest: null });
    return this.byText.get(text)!;
  });

  add(record: HistoryRecord): void {
    const { startMs, endMs, tasks } = record;
    const lastHourMs = Math.floor(endMs / HOUR_MS) * HOUR_MS;
    if (startMs < lastHourMs) {
      const firstHourMs = Math.ceil(startMs / HOUR_MS) * HOUR_MS;
      this.addPart(record, startMs, firstHourMs, 0);
      this.addPart(record, firstHourMs, lastHourMs, 0);
    }
    this.addPart(record, Math.max(startMs, lastHourMs), endMs, tasks);
  }

  *records(): Generator<HistoryRecord> {
    const common = { id: '', name: '', agent: NOWHERE, reason: '', message: '', exit: NO_EXIT, isLost: false };
    for (const { totals } of this.byText.values()) {
      for (const { owner, state, startMs, endMs, tasks, usage } of totals.values()) {
        const amounts = new Map([...usage.total()].map(([name, sum]) => [name, sum / (endMs - startMs)]));
        yield { ...common, owner, state, startMs, endMs, tasks, amounts };
      }
    }
  }

  private addPart({ owner, state, amounts }: HistoryRecord, startMs: number, endMs: number, tasks: number): void {
    if (startMs === endMs && tasks === 0) return;
    const firstHour = Math.floor(startMs / HOUR_MS);
    const lastHour = Math.floor(endMs / HOUR_MS);
    const ofOwner = this.totalsOf(owner);
    let total = ofOwner.latest;
    if (total?.firstHour !== firstHour || total.lastHour !== lastHour || total.state !== state) {
      const key = `${firstHour} ${lastHour} ${state}`;
      total = ofOwner.totals.get(key) ?? null;
      total ??= { owner: ofOwner.owner, state, firstHour, lastHour, startMs, endMs, tasks: 0, usage: new UsageSum() };
      ofOwner.totals.set(key, (ofOwner.latest = total));
    }
    total.startMs = Math.min(total.startMs, startMs);
    total.endMs = Math.max(total.endMs, endMs);
    total.tasks += tasks;
    total.usage.add(amounts, endMs - startMs);
  }
}
