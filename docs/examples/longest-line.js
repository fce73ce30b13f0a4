/**
 * A module in JavaScript: the longest line of any number of files.
 * Run it with: mete run docs/examples/longest-line.js --input 'docs/*.md' --local
 */
import { byteWork, defineModule, linesOf, rangesOf } from 'mete';

/**
 * The longer of two lines. Ties are resolved by order, because parts are merged in any order.
 * @param {string} a
 * @param {string} b
 */
const longer = (a, b) => (b.length > a.length || (b.length === a.length && b < a) ? b : a);

export default defineModule({
  name: 'longest-line',
  about: 'finds the longest line of the input files',
  needs: { cpus: 1, memMb: 64 },
  takesInput: true,
  // The scheduler may split the files at any byte; a line belongs to the piece in which it starts.
  split: (inputs) => byteWork(inputs),
  run: (piece, context) => {
    let longest = '';
    for (const range of rangesOf(piece)) {
      for (const line of linesOf(context, range)) longest = longer(longest, line);
    }
    return longest;
  },
  // The result if the files are empty.
  start: () => '',
  merge: longer,
  format: (longest) => `${longest.length} characters: ${longest}\n`,
});
