/** Colors of a terminal in the web UI. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import fc from '../../property.js';
import { anyCharacter } from '../../any-character.js';
import { transform } from 'esbuild';

interface Part {
  readonly text: string;
  readonly color: number | null;
  readonly isBold: boolean;
}

/** Modules of the web UI are only built into its bundle. */
const source = readFileSync(new URL('../../../src/clients/ui/terminal-parts.ts', import.meta.url), 'utf8');
const { code } = await transform(source, { loader: 'ts' });
const { partsOf } = (await import(`data:text/javascript,${encodeURIComponent(code)}`)) as {
  readonly partsOf: (text: string) => readonly Part[];
};

/** `text`, `<color:text>` or `<bold:text>` for each part. */
function shown(text: string): string {
  return partsOf(text)
    .map(({ text: part, color, isBold }) => {
      const style = [color === null ? '' : `c${color}`, isBold ? 'bold' : ''].filter((name) => name !== '').join(' ');
      return style === '' ? part : `<${style}:${part}>`;
    })
    .join('');
}

test('colors become parts, and other control sequences disappear', () => {
  const cases: [text: string, expected: string][] = [
    ['plain', 'plain'],
    ['\u001b[31merror\u001b[0m: x', '<c6:error>: x'],
    ['\u001b[1;32mok\u001b[22m yes\u001b[m.', '<c2 bold:ok><c2: yes>.'],
    ['\u001b[38;5;196ma\u001b[38;2;1;2;31mb\u001b[94mc\u001b[39md', 'ab<c0:c>d'],
    ['\u001b[2K\u001b[1G50 %\u001b[?25l', '50 %'],
    ['10 %\r50 %\r99 %\nready', '99 %\nready'],
    ['10 %\r99 %\r\u001b[K\n', '\n'],
    ['a\r\n\r\nb\r', 'a\r\n\r\nb\r'],
    ['\u001b[31m10 %\r99 %', '<c6:99 %>'],
    ['\u001b]0;title\u0007a\u001b]8;;http://x\u001b\\link\u001b(B', 'alink'],
  ];
  for (const [text, expected] of cases) assert.equal(shown(text), expected, JSON.stringify(text));
});

test('text without sequences stays as it is', async () => {
  const text = fc.string({ unit: anyCharacter }).map((value) => value.replace(/[\u001b\r]/g, ''));
  await fc.assert(
    fc.property(text, (value) => shown(value) === value),
    { seed: 3 },
  );
});
