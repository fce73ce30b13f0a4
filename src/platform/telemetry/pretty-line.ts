/** Readable log lines: `15:04:05.123 warn  master  text  key=value`. Control characters are escaped. */
import { orElse } from '../../base/or-else.js';
import { escapeControls } from '../../base/printable.js';

const COLORS: Readonly<Record<string, string>> = { debug: '\x1b[2m', warn: '\x1b[33m', error: '\x1b[31m' };
const PLAIN = '\x1b[0m';

function fieldText(name: string, value: unknown): string {
  const text = typeof value === 'string' && /^[^\s"=\p{C}]+$/u.test(value) ? value : JSON.stringify(value);
  return escapeControls(`${name}=${text}`);
}

/** Formats a JSON line of the logger; other lines are returned escaped. */
export function prettyLine(line: string, inColor = false): string {
  const parsed = orElse(() => JSON.parse(line) as Record<string, unknown>, null);
  if (parsed === null) return escapeControls(line.trimEnd());
  const { time, level, process, pid: _pid, text, ...fields } = parsed;
  const clock = typeof time === 'string' ? time.slice(11, 23) : '';
  const rank = String(level).padEnd(5);
  const color = inColor ? (COLORS[String(level)] ?? '') : '';
  const message = escapeControls(typeof text === 'string' ? text : '').replace(/\n/g, '\n    ');
  const parts = [`${clock} ${color}${rank}${color === '' ? '' : PLAIN} ${String(process)}`, message];
  for (const [name, value] of Object.entries(fields)) parts.push(fieldText(name, value));
  return parts.join('  ');
}
