/** The sorters of `mete sim what-if`: the baseline has those of the master, and flags may change them. */
import {
  isCustomSorter,
  SORTER_OPTIONS,
  sorterIdentity,
  type SorterIdentity,
  type SorterOption,
  sorterText,
} from '../../../allocator/roles/custom-sorter.js';
import { invalid } from '../../../base/errors.js';
import {
  isSorterModule,
  loadSorters,
  SORTER_FLAGS,
  type Sorters,
  type SorterTexts,
} from '../../../daemon/settings/sorters.js';

export interface WhatIfSorters {
  readonly baseline: Sorters;
  readonly changed: Sorters;
  readonly warnings: string[];
}

/** A response must not choose code that runs here, so the user gives a copy of the master's module. */
async function loadCopy(option: SorterOption, own: SorterIdentity, path: string | undefined): Promise<Sorters> {
  const loaded = await loadSorters({ [option]: path });
  const copy = loaded[option];
  if (isCustomSorter(copy) && (own.sha256 === undefined || own.sha256 === copy.sha256)) return loaded;

  const flag = SORTER_FLAGS[option];
  const reason = `the master has the sorter ${sorterText(own)}${copy === undefined ? '' : ', and this is not its code'}`;
  throw invalid(flag, path, reason, `add ${flag} with a copy of that module, or ${flag} COPY,OTHER to compare`);
}

/** Throws MeteError INVALID_ARGUMENT. */
export async function whatIfSorters(
  ofMaster: Readonly<Record<SorterOption, SorterIdentity>>,
  flags: SorterTexts,
): Promise<WhatIfSorters> {
  const found: WhatIfSorters = { baseline: {}, changed: {}, warnings: [] };

  for (const option of SORTER_OPTIONS) {
    const own = sorterIdentity(ofMaster[option]);
    const given = flags[option]?.split(',').map((text) => text.trim()) ?? [];
    if (isSorterModule(own.name)) {
      const path = given.shift();
      Object.assign(found.baseline, await loadCopy(option, own, path));
      if (own.sha256 === undefined)
        found.warnings.push(`${path} counts as a copy of ${own.name}, whose hash is unknown`);
    } else {
      Object.assign(found.baseline, await loadSorters({ [option]: own.name }));
    }

    if (given.length > 1) {
      throw invalid(SORTER_FLAGS[option], flags[option], 'what-if simulates one change', 'run it once for each sorter');
    }
    Object.assign(found.changed, await loadSorters({ [option]: given[0] }));
  }
  return found;
}
