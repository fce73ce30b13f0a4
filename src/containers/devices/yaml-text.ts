/** Parses YAML. It is a file of its own, so that only agents with such files load the package. */
import { parse } from 'yaml';

export function parseYaml(text: string): unknown {
  return parse(text, { logLevel: 'error', prettyErrors: false }) as unknown;
}
