/**
 * Maps error stacks of a module's bundle to the user's source files and removes the frames of mete and Node. Executors
 * send stacks as text, so text is mapped; the source map stays in the framework process.
 */
import { SourceMap, type SourceMapPayload } from 'node:module';
import { isAbsolute, relative, resolve } from 'node:path';

/** Rewrites a text that may contain a stack. */
export type StackMapper = (text: string) => string;

/** Begins the name of a file that a bundle has as a text. Its path follows in base64url. */
export const TEXT_FILE_PREFIX = 'mete-commonjs-';

/** A frame of a stack: `    at name (place:line:column)` or `    at place:line:column`. */
const FRAME = /^\s+at (?:(?<name>.*?) \()?(?<place>[^()]*):(?<line>\d+):(?<column>\d+)\)?$/;
/** Other lines of a stack, such as `    at new Promise (<anonymous>)`. */
const OTHER_FRAME = /^\s+at \S/;

/** Creates a mapper. `bundle` is the file name of the bundle. Sources in the map are relative to `directory`. */
export function createStackMapper(bundle: string, map: string, directory: string): StackMapper {
  const payload = JSON.parse(map) as SourceMapPayload;
  let parsed: SourceMap | null = null;
  const sourceOf = ({ place = '', line, column }: Record<string, string>): string | null => {
    const [, encoded] = place.split(TEXT_FILE_PREFIX);
    if (encoded !== undefined) return `${shownPath(Buffer.from(encoded, 'base64url').toString())}:${line!}`;
    if (!place.includes(bundle)) return null;

    parsed ??= new SourceMap(payload);
    const entry = parsed.findEntry(Number(line) - 1, Number(column) - 1);
    if (!('originalSource' in entry) || entry.originalSource === '<stdin>') return null;
    return `${shownPath(resolve(directory, entry.originalSource))}:${entry.originalLine + 1}`;
  };
  const frameOf = (line: string): string | null => {
    const found = FRAME.exec(line)?.groups ?? {};
    const place = sourceOf(found);
    if (place === null) return null;

    const name = found['name'];
    return name === undefined ? `    at ${place}` : `    at ${name} (${place})`;
  };
  return (text) => {
    if (!text.includes(bundle) && !text.includes(TEXT_FILE_PREFIX)) return text;
    return text
      .split('\n')
      .flatMap((line) => frameOf(line) ?? (OTHER_FRAME.test(line) ? [] : [line]))
      .join('\n');
  };
}

/** The path relative to the working directory if it is below, else absolute. */
export function shownPath(path: string): string {
  const below = relative(process.cwd(), path);
  return below.startsWith('..') || isAbsolute(below) ? path : below;
}

/** The text of a thrown value, with its stack if it has one. */
export function thrownText(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  return thrown.name === 'MeteError' ? thrown.message : (thrown.stack ?? thrown.message);
}
