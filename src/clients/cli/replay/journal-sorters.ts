/** The sorters of a replay, and warnings where they are not those that decided in the master. */
import {
  SORTER_OPTIONS,
  SORTER_TITLES,
  sorterIdentity,
  type SorterOption,
  sorterText,
} from '../../../allocator/roles/custom-sorter.js';
import { loadSorters, type Sorters, type SorterTexts } from '../../../daemon/settings/sorters.js';
import type { MasterConfig } from '../../../master/core/config.js';
import { openJournal } from '../../../platform/runner/journal-reader.js';
import type { CommandContext } from '../context.js';

/** Custom ones have no key. */
function recordedSorters(path: string): Sorters {
  const reader = openJournal(path);
  reader.close();
  return (reader.header.config as Partial<MasterConfig> | null)?.allocator ?? {};
}

/** A replay goes on after a key has failed, as the master did. Throws MeteError. */
export function loadReplaySorters(texts: SorterTexts, { err }: CommandContext): Promise<Sorters> {
  const failed = new Set<SorterOption>();
  return loadSorters(texts, ({ reason }, option) => {
    if (!failed.has(option)) err(`mete: warning: the ${SORTER_TITLES[option]} failed, so DRF decided: ${reason}`);
    failed.add(option);
  });
}

export function warnAboutChangedSorters(path: string, sorters: Sorters, { err }: CommandContext): void {
  for (const option of SORTER_OPTIONS) {
    const given = sorters[option];
    if (typeof given !== 'object') continue;

    const recorded = recordedSorters(path)[option];
    if (typeof recorded !== 'object' || recorded.sha256 === given.sha256) continue;

    const change = recorded.sha256 === undefined ? 'may have changed, since it has no hash in' : 'differs from that of';
    err(`mete: warning: the ${SORTER_TITLES[option]} ${change} ${path}`);
    err(`  recorded: ${sorterText(recorded)}`);
    err(`  replayed: ${sorterText(given)}`);
    err('  If it makes other offers, recorded launches fail and their tasks are missing.');
  }
}

/** The recorded sorters that an exported scenario lacks, since scenarios run with DRF. */
export function sortersLeftOut(path: string): string[] {
  const recorded = recordedSorters(path);
  return SORTER_OPTIONS.flatMap((option) => {
    const { name } = sorterIdentity(recorded[option]);
    return name === 'drf' ? [] : [`the ${SORTER_TITLES[option]} ${name}; the scenario uses drf`];
  });
}
