/** Formats the forecast of a framework's next task start, as text and as JSON. */
import type { ForecastJson } from '../../../../protocol/master-responses.js';
import { fromMilli } from '../../../../resources/amount.js';
import { type Quantities, quantitiesToRecord } from '../../../../resources/quantities.js';
import { topLevelRole } from '../../../../resources/role-name.js';
import type { Forecast, Never } from '../../forecast/index.js';
import { seconds } from '../json.js';
import { amountText, cutName } from './text.js';

const UNITS = [
  [86_400_000, 'days'],
  [3_600_000, 'hours'],
  [60_000, 'minutes'],
  [1_000, 'seconds'],
] as const;

function unitFor(ms: number): (typeof UNITS)[number] {
  return UNITS.find(([one]) => ms >= 2 * one) ?? UNITS[3];
}

/** Formats an interval as `4 to 9 minutes`, rounding the start down and the end up. A start of 0 is omitted. */
export function intervalText(fromMs: number, toMs: number): string {
  const [size, unit] = unitFor(toMs);
  const from = Math.floor(fromMs / size);
  const to = Math.max(2, Math.ceil(toMs / size));
  return from === 0 ? `${to} ${unit}` : `${from} to ${Math.max(to, from + 1)} ${unit}`;
}

function neverText({ reason, role, name, milli }: Never): string {
  if (reason === 'unsuitable') {
    return 'never, unless an agent joins that the framework may be offered, or such an agent becomes active again';
  }
  if (reason === 'agents') return `never, unless an agent with ${amountText(name, milli)} joins`;
  return `never, unless the quota limit of role ${cutName(topLevelRole(role))} allows ${amountText(name, milli)}`;
}

function tasksText(endedTasks: number): string {
  if (endedTasks === 0) return 'no task has ended so far';
  return endedTasks === 1 ? 'only 1 task has ended so far' : `only ${endedTasks} tasks have ended so far`;
}

function whenText(forecast: Forecast): string {
  if (forecast.type === 'never') return neverText(forecast);
  if (forecast.type === 'unknown') return `no estimate: ${tasksText(forecast.endedTasks)}`;
  if (forecast.type === 'gang') return 'no estimate for tasks that start together';
  const { fromMs, toMs } = forecast;
  if (toMs < Infinity) return `likely within ${intervalText(fromMs, toMs)}`;
  const isVague = fromMs === Infinity || fromMs < 2_000;
  if (isVague) return 'no estimate: it depends on too many other tasks';
  const [size, unit] = unitFor(fromMs);
  return `likely after more than ${Math.floor(fromMs / size)} ${unit}`;
}

function needText(need: Quantities): string {
  return [...need].map(([name, milli]) => `${fromMilli(milli)} ${name}`).join(', ');
}

/**
 * A suffix that names the task size which the forecast has assumed, such as `, for a task like its latest (2 cpus)`.
 * Empty if there is no assumption to report, for example because the framework has stated its demand.
 */
function assumption({ type, source, needs }: Forecast): string {
  if (type === 'unknown' || type === 'gang') return '';
  const need = needText(needs[0]!);
  if (source === 'latest') return `, for a task like its latest (${need})`;
  return source === 'minimum' && type === 'interval' ? `, for an offer with ${need}` : '';
}

/**
 * Builds the field `forecast` of an explanation. `doubt` is a reason to distrust the forecast. If it is set, the text
 * is `no estimate: <doubt>`, unless the forecast is "never".
 */
export function forecastJson(forecast: Forecast, nowMs: number, doubt: string | null): ForecastJson {
  const about = { needs: forecast.needs.map((need) => quantitiesToRecord(need)), needs_source: forecast.source };
  if (doubt !== null && forecast.type !== 'never') return { text: `no estimate: ${doubt}`, ...about };
  const time = (name: 'from' | 'to', ms: number): Partial<ForecastJson> =>
    ms === Infinity ? {} : { [name]: seconds(nowMs + ms) };
  return {
    text: whenText(forecast) + assumption(forecast),
    ...(forecast.type === 'interval' ? { ...time('from', forecast.fromMs), ...time('to', forecast.toMs) } : {}),
    ...about,
  };
}
