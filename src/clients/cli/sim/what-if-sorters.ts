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
  /** The sorters of the baseline that are not those of the master. */
  readonly substituted: SorterOption[];
  readonly warnings: string[];
}

/** A response must not choose code that runs here, so the user gives a copy of the master's module, or a substitute. */
async function loadBaseline(
  found: WhatIfSorters,
  option: SorterOption,
  own: SorterIdentity,
  text?: string,
): Promise<void> {
  const flag = SORTER_FLAGS[option];
  const ofMaster = `the master has the sorter ${sorterText(own)}`;
  if (text === undefined) {
    throw invalid(flag, text, ofMaster, `add ${flag} with a copy of that module, or ${flag} COPY,OTHER to compare`);
  }

  Object.assign(found.baseline, await loadSorters({ [option]: text }));
  const sorter = found.baseline[option];
  if (isCustomSorter(sorter) && own.sha256 === undefined) {
    found.warnings.push(`${text} counts as a copy of ${own.name}, whose hash is unknown`);
  } else if (!isCustomSorter(sorter) || sorter.sha256 !== own.sha256) {
    found.substituted.push(option);
    found.warnings.push(
      `${ofMaster}, but the baseline uses ${text}, which differs; ${flag} COPY,${text} compares them`,
    );
  }
}

/** Throws MeteError INVALID_ARGUMENT. */
export async function whatIfSorters(
  ofMaster: Readonly<Record<SorterOption, SorterIdentity>>,
  flags: SorterTexts,
): Promise<WhatIfSorters> {
  const found: WhatIfSorters = { baseline: {}, changed: {}, substituted: [], warnings: [] };

  for (const option of SORTER_OPTIONS) {
    const own = sorterIdentity(ofMaster[option]);
    const given = flags[option]?.split(',').map((text) => text.trim()) ?? [];
    if (isSorterModule(own.name)) {
      await loadBaseline(found, option, own, given.shift());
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
