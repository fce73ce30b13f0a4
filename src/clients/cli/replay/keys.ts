/** Reads single keys from a terminal until Ctrl-C or Ctrl-D. */
type Input = NodeJS.ReadStream;

const ENDS = ['\u0003', '\u0004'];

export async function* keysOf(input: Input = process.stdin): AsyncGenerator<string, void> {
  input.setRawMode(true);
  input.setEncoding('utf8');
  try {
    for await (const pressed of input) {
      // Pasted text arrives in one chunk; an escape sequence (arrow keys) is one key.
      const text = String(pressed);
      for (const key of text.startsWith('\u001b') ? [text] : text) {
        if (ENDS.includes(key)) return;
        yield key;
      }
    }
  } finally {
    input.setRawMode(false);
    input.pause();
  }
}
