/** The settings that choose sorters: the name of a built-in one, or the path of a module. */
import type { CustomSorter, SorterOption } from '../../allocator/roles/custom-sorter.js';
import { type AllocatorOptions, FRAMEWORK_SORTERS, ROLE_SORTERS } from '../../allocator/state.js';
import { defined } from '../../base/defined.js';
import { invalid, type MeteError } from '../../base/errors.js';
import type { ValueType } from '../../platform/settings/setting.js';

export type Sorters = Pick<AllocatorOptions, 'roleSorter' | 'frameworkSorter'>;

/** As a user has written them. */
export interface SorterTexts {
  readonly roleSorter?: string | undefined;
  readonly frameworkSorter?: string | undefined;
}

export const SORTER_FLAGS = { roleSorter: '--role-sorter', frameworkSorter: '--framework-sorter' } as const;

export const ENGINE_NOTE = 'a sorter of your own runs in the TypeScript engine';

export function isSorterModule(text: string | undefined): boolean {
  return text !== undefined && /\.[cm]?[jt]s$/.test(text);
}

function sorterType(builtIn: readonly string[]): ValueType<string> {
  return {
    form: `<${builtIn.join('|')}|file>`,
    read(value, source) {
      if (typeof value === 'string' && (builtIn.includes(value) || isSorterModule(value))) return value;
      const hint = `give one of ${builtIn.join(', ')}, or the path of a module, such as sorter.mjs`;
      throw invalid(source, value, 'it is not a valid value', hint);
    },
    print: (value) => value,
  };
}

export const SORTER_TYPES = { roleSorter: sorterType(ROLE_SORTERS), frameworkSorter: sorterType(FRAMEWORK_SORTERS) };

/** Imports the modules among them. Throws MeteError INVALID_ARGUMENT. */
export async function loadSorters(
  texts: SorterTexts,
  onError?: (error: MeteError, option: SorterOption) => void,
): Promise<Sorters> {
  const load = async (option: keyof Sorters): Promise<string | CustomSorter | undefined> => {
    if (texts[option] === undefined) return undefined;

    const text = SORTER_TYPES[option].read(texts[option], SORTER_FLAGS[option]);
    if (!isSorterModule(text)) return text;

    const { loadSorterModule } = await import('./sorter-module.js');
    const sorter = await loadSorterModule(text, SORTER_FLAGS[option]);
    return onError === undefined ? sorter : { ...sorter, onError: (error) => onError(error, option) };
  };

  return defined({ roleSorter: await load('roleSorter'), frameworkSorter: await load('frameworkSorter') }) as Sorters;
}

/** All combinations of two lists with commas. */
export function sorterCombinations({ roleSorter, frameworkSorter }: SorterTexts): SorterTexts[] {
  const split = (list: string | undefined): (string | undefined)[] =>
    list?.split(',').map((one) => one.trim()) ?? [undefined];

  return split(roleSorter).flatMap((ofRoles) =>
    split(frameworkSorter).map((ofFrameworks) => defined({ roleSorter: ofRoles, frameworkSorter: ofFrameworks })),
  );
}
