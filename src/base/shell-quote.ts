/** Text as one word of a POSIX shell. */

/** In single quotes, so that the shell expands nothing in it. */
export function shellQuote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
