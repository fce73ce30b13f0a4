/** Splits text of a terminal by its colors. Other control sequences, such as those of progress bars, are left out. */
export interface Part {
  readonly text: string;
  /** The number of a color in style.css; null: that of the page. */
  readonly color: number | null;
  readonly isBold: boolean;
}

const ESCAPE = String.fromCharCode(27);
const BELL = String.fromCharCode(7);

/** Sequences of ECMA-48: CSI with its parameters and final letter, OSC with a text, and shorter ones. */
const SEQUENCE = new RegExp(
  `${ESCAPE}(?:\\[([0-?]*)[ -/]*([@-~])|\\][^${BELL}${ESCAPE}]*(?:${BELL}|${ESCAPE}\\\\)|[ -/]*[0-Z\\\\^-~])`,
  'g',
);

/** Red, green, yellow, blue, magenta and cyan; black and white are left to the page. */
const COLORS: readonly (number | null)[] = [null, 6, 2, 4, 0, 3, 5, null];

/** Number of parameters after 38 and 48, which choose a color of a palette (5) or its amounts (2). */
const LONG: Readonly<Record<string, number>> = { '5': 2, '2': 4 };

function styled(before: Part, parameters: string): Part {
  let { color, isBold } = before;
  const codes = parameters.split(/[;:]/);
  for (let i = 0; i < codes.length; i++) {
    const code = Number(codes[i]);
    if (code === 0) [color, isBold] = [null, false];
    else if (code === 1) isBold = true;
    else if (code === 22) isBold = false;
    else if (code === 39) color = null;
    else if (code === 38 || code === 48) i += LONG[codes[i + 1] ?? ''] ?? 0;
    else if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) color = COLORS[code % 10] ?? null;
  }
  return { text: '', color, isBold };
}

/** Progress bars write a line again after a carriage return: keeps the last version, and the styles before it. */
function lastVersion(line: string): string {
  let end = line.length;
  while (line[end - 1] === '\r') end--;
  const start = line.lastIndexOf('\r', end - 1) + 1;
  if (start === 0 || end === 0) return line;
  return [...line.slice(0, start).matchAll(SEQUENCE)].map(([sequence]) => sequence).join('') + line.slice(start);
}

export function partsOf(given: string): Part[] {
  const text = given.includes('\r') ? given.split('\n').map(lastVersion).join('\n') : given;
  const parts: Part[] = [];
  let style: Part = { text: '', color: null, isBold: false };
  let from = 0;
  const add = (to: number): void => {
    if (to > from) parts.push({ ...style, text: text.slice(from, to) });
  };
  for (const found of text.matchAll(SEQUENCE)) {
    add(found.index);
    from = found.index + found[0].length;
    if (found[2] === 'm') style = styled(style, found[1]!);
  }
  add(text.length);
  return parts;
}
