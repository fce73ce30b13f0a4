/** Runs code in a separate process with a small heap, to test that memory use does not grow much beyond the input. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { specifierOf, textArguments } from './child-program.js';

const ROOT = new URL('../../', import.meta.url);

/** Returns the output; `imports` are names by their file below src/. Rejects if the heap is too small. */
export async function inSmallHeap(
  megabytes: number,
  imports: Readonly<Record<string, string>>,
  lines: string,
): Promise<string> {
  const heads = Object.entries(imports).map(([file, names]) => {
    return `import { ${names} } from ${specifierOf(file)};`;
  });
  const program = [...heads, lines].join('\n');
  const flags = [`--max-old-space-size=${megabytes}`, ...textArguments(program)];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: ROOT, timeout: 60_000 });
  return stdout;
}
