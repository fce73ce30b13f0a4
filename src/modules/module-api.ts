/** The API that a module imports from `mete`. It is bundled with the module and sent to agents. */
export { type BytePiece, type ByteRange, byteWork, rangesOf, WHOLE_FILE } from './byte-work.js';
export { defineModule } from './definition.js';
export type { Awaitable, FinishInfo, InputFile, ModuleDefinition, Needs } from './definition.js';
export type { OptionSpec, OptionsOf, Printed, RunContext, Work } from './definition.js';
export { linesOf } from './lines.js';
