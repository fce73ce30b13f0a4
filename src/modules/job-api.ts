/** The API that a job's module imports from `mete`. It is bundled with the job and sent to agents. */
export { type BytePiece, type ByteRange, byteWork, rangesOf, WHOLE_FILE } from './byte-work.js';
export { defineJob } from './job.js';
export type { Awaitable, FinishInfo, InputFile, Job, Later, Needs, OptionSpec, OptionsOf } from './job.js';
export type { Printed, RunContext, Work } from './job.js';
export { linesOf } from './lines.js';
