/** The flags for trace files, of `mete sim trace` and `mete load trace`. */
import type { Command } from 'commander';
import { integer, number, oneOf } from '../../platform/settings/value-types.js';
import type { ValueType } from '../../platform/settings/setting.js';
import { TRACE_FORMATS, type TraceFormatName } from '../../sim/workloads/model/trace-formats.js';
import type { DecimalSign } from '../../sim/workloads/model/trace-number.js';
import type { DateOrder } from '../../sim/workloads/model/trace-time.js';
import { plainBlocks } from './help/format.js';
import { flagReader } from './settings-flags.js';

export interface TraceFileFlags {
  readonly format?: TraceFormatName;
  readonly decimal?: DecimalSign;
  readonly dates?: DateOrder;
  readonly frameworks: number;
  readonly limit?: number;
  readonly speedUp: number;
}

const COUNT = integer({ min: 1, max: 1e9 });
const ABOVE_ZERO = number({ min: 1e-6 });
const DECIMAL = oneOf(['.', ',']);
const DATES = oneOf(['dmy', 'mdy', 'serial']);
const FORMAT = oneOf(Object.keys(TRACE_FORMATS) as TraceFormatName[]);

/** Adds a flag whose value is parsed immediately, so that errors contain the flag. */
export function addFlag<T>(command: Command, name: string, kind: ValueType<T>, doc: string, fallback?: T): void {
  // A long list of values is printed below the options.
  const form = kind.form.length > 40 ? '<name>' : kind.form;
  command.option(`--${name} ${form}`, doc, flagReader(kind, `--${name}`), fallback);
}

/** Adds the argument and flags for trace files, and the list of formats. */
export function withTraceFiles(trace: Command): Command {
  trace.argument('<files...>');
  addFlag(trace, 'format', FORMAT, 'format of the files, see below (default: detected)');
  addFlag(trace, 'decimal', DECIMAL, 'decimal separator (default: detected)');
  addFlag(
    trace,
    'dates',
    DATES,
    'order of day and month in dates such as 03/04/2026 (default: detected); serial: numbers are days, as in spreadsheets',
  );
  addFlag(trace, 'frameworks', COUNT, 'maximum number of frameworks; further users of the trace share them', 1000);
  addFlag(trace, 'limit', COUNT, 'maximum number of tasks to read');
  addFlag(trace, 'speed-up', ABOVE_ZERO, 'factor by which task arrivals are accelerated', 1);
  return trace.addHelpText('after', () => `\n${formatsText()}`);
}

function formatsText(): string {
  const lines = Object.entries(TRACE_FORMATS).map(([name, { about }]) => [name, about] as const);
  return plainBlocks({ 'Formats (gzip and tar files are supported)': lines }).join('');
}
