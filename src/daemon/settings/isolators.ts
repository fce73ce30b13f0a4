/** Isolators of containers, by their names in Mesos. */
import { ownValue } from '../../base/fields.js';
import { numbersIn } from '../../containers/cgroups/cpuset.js';
import { type ValueType, rejectValue } from '../../platform/settings/setting.js';
import { LIST } from '../../platform/settings/value-types.js';

const ISOLATORS: readonly string[] = [
  'posix/cpu',
  'posix/mem',
  'cgroups/cpu',
  'cgroups/mem',
  'cgroups/cpuset',
  'network/ports',
];

/** Mesos' short names for pairs of isolators. */
const SHORT: Readonly<Record<string, readonly string[]>> = {
  posix: ['posix/cpu', 'posix/mem'],
  process: ['posix/cpu', 'posix/mem'],
  cgroups: ['cgroups/cpu', 'cgroups/mem'],
};

/** CPUs or memory nodes in the format of the kernel. */
export const NUMBERS: ValueType<string> = {
  form: '<0-3,8>',
  read(value, source) {
    const text = String(value).replaceAll(' ', '');
    if (numbersIn(text) !== null) return text;
    return rejectValue(source, value, 'it is not a list of numbers', 'use numbers and ranges, such as 0-3,8');
  },
  print: (value) => value,
};

/** Isolators joined by commas. */
export const ISOLATION: ValueType<readonly string[]> = {
  ...LIST,
  form: '<posix|cgroups|cgroups/cpu,…|network/ports>',
  read(value, source) {
    return LIST.read(value, source).flatMap((name) => {
      const long = ownValue(SHORT, name);
      if (long !== undefined) return long;
      if (ISOLATORS.includes(name)) return [name];
      const hint = `use ${ISOLATORS.join(', ')}; posix and cgroups select both of theirs`;
      return rejectValue(source, value, `unknown isolator '${name}'`, hint);
    });
  },
};
