/** Number formats of units, and tick steps of their axes. */

/** `ms`, `bytes`, `share`, `×`, '' or the text after the number. */
export type Unit = string;

/** A displayed unit: its size in the given unit, its suffix, and the usual tick steps. */
export interface DisplayUnit {
  readonly per: number;
  readonly suffix: string;
  readonly steps: readonly number[];
}

const DECIMAL_STEPS = [1, 2, 5];
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300];
const HOUR_STEPS = [1, 2, 3, 6, 12, 24];

/** Largest first: the first entry whose `from` is reached applies. */
const DISPLAY_UNITS: Readonly<Record<string, readonly (DisplayUnit & { readonly from: number })[]>> = {
  ms: [
    { from: 259_200_000, per: 86_400_000, suffix: ' d', steps: DECIMAL_STEPS },
    { from: 10_800_000, per: 3_600_000, suffix: ' h', steps: HOUR_STEPS },
    { from: 300_000, per: 60_000, suffix: ' min', steps: TIME_STEPS },
    { from: 1000, per: 1000, suffix: ' s', steps: TIME_STEPS },
    { from: 1, per: 1, suffix: ' ms', steps: DECIMAL_STEPS },
    { from: 1e-3, per: 1e-3, suffix: ' µs', steps: DECIMAL_STEPS },
    { from: 0, per: 1e-6, suffix: ' ns', steps: DECIMAL_STEPS },
  ],
  bytes: [
    { from: 1e12, per: 1e12, suffix: ' TB', steps: DECIMAL_STEPS },
    { from: 1e9, per: 1e9, suffix: ' GB', steps: DECIMAL_STEPS },
    { from: 1e6, per: 1e6, suffix: ' MB', steps: DECIMAL_STEPS },
    { from: 1e3, per: 1e3, suffix: ' kB', steps: DECIMAL_STEPS },
    { from: 0, per: 1, suffix: ' B', steps: DECIMAL_STEPS },
  ],
  '×': [{ from: 0, per: 1, suffix: '×', steps: DECIMAL_STEPS }],
  share: [{ from: 0, per: 0.01, suffix: ' %', steps: DECIMAL_STEPS }],
};

/** The displayed unit for numbers up to `largest`. */
export function displayUnit(unit: Unit, largest: number): DisplayUnit {
  const table = Object.hasOwn(DISPLAY_UNITS, unit) ? DISPLAY_UNITS[unit]! : [];
  const found = largest === 0 ? table.find((one) => one.per === 1) : table.find((one) => Math.abs(largest) >= one.from);
  return found ?? table.at(-1) ?? { per: 1, suffix: unit === '' ? '' : ` ${unit}`, steps: DECIMAL_STEPS };
}

/** Three significant digits, with thousands separators. */
export function digits(value: number): string {
  if (!Number.isFinite(value)) return '–';
  if (Math.abs(value) >= 1000) return String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ',');
  return String(Number(value.toPrecision(3)));
}

export function valueText(value: number, unit: Unit): string {
  if (!Number.isFinite(value)) return '–';
  const shown = displayUnit(unit, value);
  return `${digits(value / shown.per)}${shown.suffix}`;
}

/** `1.24×`, `31×`, `1,200×`: two decimal places below ten, where a few percent matter. */
export function timesText(ratio: number): string {
  if (!Number.isFinite(ratio)) return '–';
  return `${ratio < 10 ? ratio.toFixed(2) : digits(Math.round(ratio))}×`;
}
