/** Formats numbers, amounts and times. */

const WHOLE = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
/** Amounts have at most three decimals. */
const PARTS = new Intl.NumberFormat('en', { maximumFractionDigits: 3 });

export function count(value: number): string {
  return WHOLE.format(value);
}

/** `1 instance`, `2,000 instances`. */
export function counted(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? '' : 's'}`;
}

/** Resources with amounts in MB. */
const IN_MEGABYTES = new Set(['mem', 'disk']);
const SIZES = ['MB', 'GB', 'TB', 'PB'];

/** The amount of a resource: `1.5`, `12.3 GB`. */
export function amount(value: number, kind: string): string {
  if (!IN_MEGABYTES.has(kind) || value === 0) return PARTS.format(value);
  const step = value < 1024 ? 0 : Math.min(SIZES.length - 1, Math.floor(Math.log2(value) / 10));
  const shown = value / 1024 ** step;
  return `${shown >= 100 ? count(shown) : String(Number(shown.toPrecision(3)))} ${SIZES[step]!}`;
}

/** A number per second, with two significant digits. */
export function rate(value: number): string {
  return `${value < 10 ? Number(value.toPrecision(2)) : count(value)}/s`;
}

const NAMES: Readonly<Record<string, string>> = { cpus: 'CPUs', mem: 'Memory', disk: 'Disk', gpus: 'GPUs' };

export function kindName(kind: string): string {
  return NAMES[kind] ?? kind;
}

function unitOf(kind: string, value: number): string {
  if (kind === 'cpus' || kind === 'gpus') return value === 1 ? kindName(kind).slice(0, -1) : kindName(kind);
  return IN_MEGABYTES.has(kind) ? kindName(kind).toLowerCase() : kind;
}

/** `2 CPUs, 4 GB memory`, without zero amounts unless they matter, as in a limit; '' without any. */
export function amounts(resources: Readonly<Record<string, number | string>>, hasZeros = false): string {
  return Object.entries(resources)
    .filter(([, value]) => hasZeros || value !== 0)
    .map(([kind, value]) => {
      if (typeof value === 'string') return `${kind} ${value}`;
      return `${amount(value, kind)} ${unitOf(kind, value)}`;
    })
    .join(', ');
}

/** The hostname of an agent, with its port if that is not the default. */
export function agentName({ hostname, port }: { readonly hostname: string; readonly port: number }): string {
  return port === 5051 ? hostname : hostPort(hostname, port);
}

/** `host:port`, with brackets around IPv6 addresses. */
export function hostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

export function percent(share: number): string {
  const value = 100 * share;
  if (value > 0 && value < 0.1) return '<\u00a00.1\u00a0%';
  // Only what is full is 100 %.
  return `${value > 0 && value < 10 ? value.toFixed(1) : count(value < 100 ? Math.min(99, value) : value)} %`;
}

const STEPS = [
  [86_400, 'd'],
  [3_600, 'h'],
  [60, 'min'],
  [1, 's'],
] as const;

/** A rounded duration: `42 s`, `3 min`, `2 h`, `5 d`. */
function roughly(seconds: number): string {
  const [size, unit] = STEPS.find(([step]) => seconds >= 2 * step) ?? [1, 's'];
  return `${count(Math.floor(seconds / size))} ${unit}`;
}

/** A duration in seconds precision: `1 h 30 min`. */
export function duration(seconds: number): string {
  let rest = Math.round(seconds);
  const parts: string[] = [];
  for (const [size, unit] of STEPS) {
    const times = Math.floor(rest / size);
    if (times > 0) parts.push(`${count(times)} ${unit}`);
    rest -= times * size;
  }
  return parts.length === 0 ? '0 s' : parts.join(' ');
}

/** A time relative to now: `3 min ago`, `in 2 h`. */
export function relative(seconds: number, nowSeconds: number): string {
  const ago = nowSeconds - seconds;
  if (Math.abs(ago) < 2) return 'now';
  return ago > 0 ? `${roughly(ago)} ago` : `in ${roughly(-ago)}`;
}

/** `14:03:20` in the browser's time zone. */
export function clock(seconds: number): string {
  return new Date(seconds * 1000).toLocaleTimeString('en-GB');
}

/** Date and time in the browser's time zone. */
export function exact(seconds: number): string {
  const options = { dateStyle: 'medium', timeStyle: 'long' } as const;
  return new Date(seconds * 1000).toLocaleString('en-GB', options);
}
