/** The settings that choose sorters: the name of a built-in one, or the path of a module, which is loaded here. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { SortKey } from '../../allocator/engine/engine.js';
import type { CustomSorter } from '../../allocator/roles/custom-sorter.js';
import { type AllocatorOptions, FRAMEWORK_SORTERS, ROLE_SORTERS } from '../../allocator/state.js';
import { defined } from '../../base/defined.js';
import { errorMessage, invalid } from '../../base/errors.js';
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

const IMPORT_TIMEOUT_MS = 30_000;

/** Without the timer, a module that awaits for ever would end the process without a word. */
function importInTime(url: string): Promise<unknown> {
  return new Promise((done, fail) => {
    const timer = setTimeout(
      () => fail(new Error(`it still waits after ${IMPORT_TIMEOUT_MS / 1000} s`)),
      IMPORT_TIMEOUT_MS,
    );
    void import(url).then(done, fail).finally(() => clearTimeout(timer));
  });
}

async function importKey(path: string, flag: string): Promise<SortKey> {
  const hint = 'give a module with: export default (allocation, totals, weight) => NUMBER';
  const url = pathToFileURL(path).href;
  const loaded = (await importInTime(url).catch((cause: unknown) => {
    const isMissing = (cause as { url?: unknown } | null)?.url === url;
    throw invalid(
      flag,
      path,
      isMissing ? 'there is no such file' : `it does not load: ${errorMessage(cause)}`,
      hint,
      cause,
    );
  })) as { readonly default?: unknown };

  if (typeof loaded.default !== 'function') throw invalid(flag, path, 'its default export is not a function', hint);
  const key = loaded.default as SortKey;

  return (allocation, totals, weight) => {
    const result: unknown = key(allocation, totals, weight);
    if (!(result instanceof Promise)) return result as number;

    // Its rejection would end the process.
    result.catch(() => undefined);
    throw new TypeError('a key cannot be async');
  };
}

/** Imports the modules among them. Throws MeteError INVALID_ARGUMENT. */
export async function loadSorters(texts: SorterTexts, onError?: CustomSorter['onError']): Promise<Sorters> {
  const load = async (option: keyof Sorters): Promise<string | CustomSorter | undefined> => {
    if (texts[option] === undefined) return undefined;

    const text = SORTER_TYPES[option].read(texts[option], SORTER_FLAGS[option]);
    if (!isSorterModule(text)) return text;

    const name = resolve(text);
    return { name, key: await importKey(name, SORTER_FLAGS[option]), ...defined({ onError }) };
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
