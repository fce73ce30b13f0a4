/** `mete sim … --csv`: one row for each task of each run. */
import type { OnTasks, Workload } from '../../../sim/workloads/model/workload.js';
import { csvLine } from '../../columns/spreadsheet.js';
import type { CommandContext } from '../context.js';
import { writeResult } from '../result-files.js';

const HEADER = 'run,job,framework,role,cpus,mem,gpus,submit_secs,start_secs,end_secs\n';

/** Rows are kept in buffers of about this size, so that millions of them do not fill the heap. */
const BLOCK_CHARACTERS = 65_536;

function secondsOf(ms: number | null): string {
  return ms === null ? '' : String(Math.round(ms) / 1000);
}

export class TaskRows {
  private readonly blocks: Buffer[] = [];
  private text = HEADER;

  /** Without a path, no rows are kept. */
  constructor(
    private readonly workload: Workload,
    private readonly path: string | undefined,
  ) {}

  /** The callback for the tasks of one run. */
  of(run: string): OnTasks | undefined {
    if (this.path === undefined) return undefined;

    const { frameworks, jobNames } = this.workload;
    return ({ job, framework, need, atMs }, count, startMs, endMs) => {
      const { name, role } = frameworks[framework]!;
      const names = csvLine([run, jobNames?.[job] ?? String(job), name, role]);
      const row = [names, need.cpus, need.mem, need.gpus ?? 0, ...[atMs, startMs, endMs].map(secondsOf)].join(',');
      for (let task = 0; task < count; task++) this.add(row);
    };
  }

  /** Throws MeteError. */
  write(context: CommandContext): void {
    if (this.path !== undefined) writeResult('--csv', this.path, [...this.blocks, this.text], context);
  }

  private add(row: string): void {
    this.text += `${row}\n`;
    if (this.text.length < BLOCK_CHARACTERS) return;

    this.blocks.push(Buffer.from(this.text));
    this.text = '';
  }
}
