/** The times, durations and resources in the cells of a trace, in all their notations. All throw MeteError. */
import { MIB, parseSize } from '../../../base/size.js';
import { cellError, numberError, numberIn, textIn, type TraceLine } from './trace-line.js';
import { readNumber } from './trace-number.js';
import { couldBeSerial, readDate, readDuration, serialDateMs } from './trace-time.js';

const NO_VALUE = /^(|null|\\n|n\/?a|nan|nat|none|unknown|unlimited|partition_limit|invalid|-|0?\?)$/i;

/** Whether a cell has a value. Programs have many words for none. */
export function hasValue(line: TraceLine, column: string): boolean {
  return !NO_VALUE.test(textIn(line, column));
}

/** As seconds, larger times would be after the year 5000. They are milliseconds, microseconds or nanoseconds. */
const MAX_SECONDS = 1e11;

/** Milliseconds of a date, or of a number of seconds; null without a value. */
export function timeIn(line: TraceLine, column: string): number | null {
  if (!hasValue(line, column)) return null;

  const text = textIn(line, column);
  const { numbers, units } = line.head;
  const number = readNumber(text, numbers);
  if (typeof number === 'number') {
    const unitMs = units?.[column];
    if (unitMs !== undefined) return number * unitMs;
    if (numbers.dates === 'serial') return serialDateMs(number);

    numbers.mayBeSerial = numbers.mayBeSerial !== false && couldBeSerial(number);
    let ms = number * 1000;
    while (ms >= MAX_SECONDS * 1000) ms /= 1000;
    return ms;
  }
  if (number !== 'none') throw numberError(line, column, number);

  const date = readDate(text, numbers.dates === 'serial' ? {} : numbers);
  if (typeof date === 'number') return date;
  if (date === 'none') throw cellError(line, column, 'it is not a time');
  throw cellError(
    line,
    column,
    'it is ambiguous: day first or month first',
    'set the order with --dates dmy or --dates mdy',
  );
}

/** Milliseconds of a duration, or of a number of `unitMs`; null without a value. */
export function durationIn(line: TraceLine, column: string, unitMs = 1000): number | null {
  if (!hasValue(line, column)) return null;

  const text = textIn(line, column);
  if (!/[:a-df-z]/i.test(text)) return numberIn(line, column) * (line.head.units?.[column] ?? unitMs);

  const ms = readDuration(text);
  if (ms === null) throw cellError(line, column, 'it is not a duration');
  return ms;
}

/** Splits an amount into its number and the letters after it. */
function amountOf(line: TraceLine, column: string, text: string): { readonly value: number; readonly suffix: string } {
  const [, digits = '', suffix = ''] = /^(.*?[\d.])\s*([a-z]+)$/i.exec(text) ?? ['', text];
  const value = readNumber(digits, line.head.numbers);
  if (typeof value !== 'number') throw numberError(line, column, value);
  return { value, suffix };
}

/** `500m` as in Kubernetes. Slurm abbreviates large numbers: `2K`. */
const COUNT_UNITS: readonly (readonly [RegExp, number])[] = [
  [/^(|v?cpus?|v?cores?|gpus?|nodes?)$/i, 1],
  [/^(m|millicores?)$/, 0.001],
  [/^K$/, 1024],
];

/** A number of cpus, gpus or nodes. `text` is the cell, or a part of it. */
export function countIn(line: TraceLine, column: string, text = textIn(line, column)): number {
  const { value, suffix } = amountOf(line, column, text);
  const [, unit] = COUNT_UNITS.find(([pattern]) => pattern.test(suffix)) ?? [];
  if (unit === undefined) throw cellError(line, column, `${suffix} is not a known unit`);
  return value * unit;
}

/** The gpus of `2`, `gpu:2` or `gpu:a100:2`, also in a list. */
export function gpusIn(line: TraceLine, column: string): number {
  const text = textIn(line, column);
  if (!hasValue(line, column)) return 0;
  return /^[\d.]/.test(text) ? countIn(line, column) : (resourcesIn(line, column).gpus ?? 0);
}

/** What the memory of a job is multiplied by if it is given per cpu (`2Gc`) or per node (`2Gn`), as in Slurm. */
export interface JobSize {
  readonly cpus: number;
  readonly nodes: number;
}

/** Megabytes of a size. `text` is the cell, or a part of it. */
export function megabytesIn(line: TraceLine, column: string, size: JobSize, text = textIn(line, column)): number {
  const { value, suffix } = amountOf(line, column, text);
  const per = /[cn]$/.exec(suffix)?.[0];
  const unit = per === undefined ? suffix : suffix.slice(0, -1);
  const unitMb = unit === '' ? (line.head.units?.[column] ?? 1) : parseSize(`1${unit}`) / MIB;
  if (Number.isNaN(unitMb)) throw cellError(line, column, `${suffix} is not a known unit`);
  return value * unitMb * (per === 'c' ? size.cpus : per === 'n' ? size.nodes : 1);
}

export interface ListedResources {
  readonly cpus?: number;
  readonly nodes?: number;
  readonly gpus?: number;
  /** For `megabytesIn`. */
  readonly mem?: string;
  /** The names of the others. */
  readonly others: readonly string[];
}

/** An item ends at a separator, but not within the ranges of Mesos or a decimal number. */
const ITEM_END = /[;\s]+(?=[a-z])|,(?=\s*[a-z])|:(?=[a-z_]+=)/i;
const ITEM = /^(?:gres[/:])?([a-z_][\w./-]*)(?:\([^)]*\))?(?::([a-z][\w.-]*))?\s*(?:[:=]\s*(.*?)(?:\([^)]*\))?;?)?$/i;

/** A list as in Mesos (`cpus:4;mem:1024`), Slurm (`cpu=4,mem=8G,gres/gpu:a100=1`) or PBS (`ncpus=4:mem=8gb`). */
export function resourcesIn(line: TraceLine, column: string): ListedResources {
  const found: { cpus?: number; nodes?: number; gpus?: number; mem?: string } = {};
  const others: string[] = [];
  let typedGpus = 0;
  for (const item of hasValue(line, column) ? textIn(line, column).split(ITEM_END) : []) {
    const [, given, type, amount = '1'] = ITEM.exec(item.trim()) ?? [];
    if (given === undefined) throw cellError(line, column, `${item} is not a resource with an amount`);

    const name = given.toLowerCase();
    if (/^(n?cpus?|cores)$/.test(name)) found.cpus = (found.cpus ?? 0) + countIn(line, column, amount);
    else if (/^(nodes?|select)$/.test(name)) found.nodes = countIn(line, column, amount);
    else if (/^mem(ory)?$/.test(name)) found.mem = amount;
    else if (!/^(n?gpus?|[\w.]+\/gpu)$/.test(name)) others.push(name);
    else if (type === undefined) found.gpus = (found.gpus ?? 0) + countIn(line, column, amount);
    else typedGpus += countIn(line, column, amount);
  }
  // Slurm lists gpus both in total and by type.
  return { ...(typedGpus > 0 ? { gpus: typedGpus } : {}), ...found, others };
}
