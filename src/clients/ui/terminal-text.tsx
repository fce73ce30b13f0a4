/** Text of a terminal, with its colors. */
import type { JSX } from 'preact';
import { partsOf } from './terminal-parts.js';

export function TerminalText({ text }: { readonly text: string }): JSX.Element {
  return (
    <>
      {partsOf(text).map(({ text: part, color, isBold }, i) => {
        if (color === null && !isBold) return part;
        const names = [color === null ? '' : `ink c${color}`, isBold ? 'bold' : ''];
        return (
          <span key={i} class={names.join(' ').trim()}>
            {part}
          </span>
        );
      })}
    </>
  );
}
