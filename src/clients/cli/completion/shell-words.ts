/** Splits a command line at the cursor into words, and quotes a word for bash, which inserts candidates as they are. */

export interface TypedLine {
  /** The complete words before the cursor, without quotes. */
  readonly words: readonly string[];
  /** The word that ends at the cursor, without quotes. */
  readonly current: string;
  /** The quote that is open at the cursor. */
  readonly quote: Quote;
}

type Quote = '' | '"' | "'";

/** Reads the words of POSIX shells and fish; expansions stay as they are. */
export function splitLine(line: string): TypedLine {
  const words: string[] = [];
  let current: string | null = null;
  let quote: Quote = '';
  for (let i = 0; i < line.length; i++) {
    const letter = line[i]!;
    if (letter === quote) quote = '';
    else if (letter === '\\' && quote !== "'" && i + 1 < line.length) current = (current ?? '') + line[++i]!;
    else if (quote === '' && (letter === '"' || letter === "'")) [quote, current] = [letter, current ?? ''];
    else if (quote !== '' || !/\s/.test(letter)) current = (current ?? '') + letter;
    else if (current !== null) {
      words.push(current);
      current = null;
    }
  }
  return { words, current: current ?? '', quote };
}

/** A word for bash; null if it cannot be written within the open quote. */
export function quoteWord(word: string, quote: Quote): string | null {
  if (quote === "'") return word.includes("'") ? null : word;
  // Within double quotes, an exclamation mark cannot be escaped.
  if (quote === '"') return word.includes('!') ? null : word.replace(/["$`\\]/g, '\\$&');
  return word.replace(/[^\p{L}\p{N}\w./:=@%+,-]/gu, '\\$&');
}
