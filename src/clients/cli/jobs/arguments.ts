/**
 * Parses the options of the module in the arguments of `mete run`: `--top 20`, `--top=20`, `--ignore-case`. The module
 * validates them after its module is loaded. Options without a value are true.
 */
import { invalid } from '../../../base/errors.js';

/** Values by camelCase name. Throws MeteError INVALID_ARGUMENT for positional arguments and duplicate options. */
export function moduleArguments(args: readonly string[]): Record<string, string | true> {
  const values: Record<string, string | true> = {};
  for (let i = 0; i < args.length; i++) {
    const arg = args[i]!;
    const match = /^--([a-z][a-z0-9-]*)(?:=(.*))?$/s.exec(arg);
    if (match === null) {
      const hint = 'write options as --name value; mete run MODULE --describe lists them';
      throw invalid('argument', arg, 'unexpected argument', hint);
    }
    const name = match[1]!.replace(/-([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());
    if (Object.hasOwn(values, name)) {
      throw invalid(`--${match[1]!}`, arg, 'it is given twice', 'give it once');
    }
    const next = args[i + 1];
    if (match[2] !== undefined) values[name] = match[2];
    else if (next === undefined || next.startsWith('--')) values[name] = true;
    else values[name] = args[++i]!;
  }
  return values;
}
