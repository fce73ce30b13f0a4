/** The sorters of a running master, and their failures during a load test. */
import { SORTER_OPTIONS, SORTER_TITLES, type SorterOption, sorterText } from '../../allocator/roles/custom-sorter.js';
import { counted } from '../../base/counted.js';
import { MeteError } from '../../base/errors.js';
import type { SorterJson, SortersJson } from '../../protocol/master-responses.js';

export type ReportedSorters = Readonly<Record<SorterOption, SorterJson>>;

type Request = (path: string) => Promise<unknown>;

/** Null if the caller may not view the master's flags. Throws MeteError. */
export async function readSorters(request: Request): Promise<ReportedSorters | null> {
  try {
    const { roles, frameworks } = (await request('/sorters')) as SortersJson;
    return { roleSorter: roles, frameworkSorter: frameworks };
  } catch (error) {
    if (error instanceof MeteError && ['FORBIDDEN', 'NOT_AUTHENTICATED'].includes(error.code)) return null;
    throw error;
  }
}

/** Counts the failures of keys since the start of a test. A master that is killed forgets them, so it is polled. */
export class SorterWatch {
  /** With the failures of this test only. */
  readonly sorters: Record<SorterOption, SorterJson>;
  private pending: Promise<void> | null = null;

  constructor(
    private readonly request: Request,
    private last: ReportedSorters,
  ) {
    const atStart = ({ error: _earlier, ...sorter }: SorterJson): SorterJson => ({ ...sorter, failures: 0 });
    this.sorters = { roleSorter: atStart(last.roleSorter), frameworkSorter: atStart(last.frameworkSorter) };
  }

  /** Never rejects: the test itself reports a master that does not respond. */
  update(): Promise<void> {
    if (SORTER_OPTIONS.every((option) => this.last[option].sha256 === undefined)) return Promise.resolve();

    this.pending ??= this.read().finally(() => (this.pending = null));
    return this.pending;
  }

  problems(): string[] {
    return SORTER_OPTIONS.flatMap((option) => {
      const { name, failures, error = '' } = this.sorters[option];
      return failures === 0 ? [] : [`the ${SORTER_TITLES[option]} ${name} failed, so the master used DRF: ${error}`];
    });
  }

  private async read(): Promise<void> {
    const now = await readSorters(this.request).catch(() => null);
    if (now === null) return;

    for (const option of SORTER_OPTIONS) {
      const { failures } = now[option];
      const before = this.last[option].failures;
      // A new master counts from 0.
      const added = failures < before ? failures : failures - before;
      if (added > 0) this.sorters[option] = { ...now[option], failures: this.sorters[option].failures + added };
    }
    this.last = now;
  }
}

/** Lines of a result for the sorters that are not the default. */
export function sorterFacts(sorters: ReportedSorters | undefined): [name: string, value: string][] {
  if (sorters === undefined) return [];

  return SORTER_OPTIONS.filter((option) => sorters[option].name !== 'drf').map((option) => {
    const { failures } = sorters[option];
    const failed = failures === 0 ? '' : `; FAILED ${counted(failures, 'time')}`;
    return [SORTER_TITLES[option], sorterText(sorters[option]) + failed];
  });
}
