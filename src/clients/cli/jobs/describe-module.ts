/** `mete run MODULE --describe` and `-h`: prints the description, resources and options of a module. */
import { rm } from 'node:fs/promises';
import { MeteError } from '../../../base/errors.js';
import { makeTemporaryDirectory } from '../../../platform/system/temporary-directory.js';
import { bundleModule } from '../../../framework/modules/shell/bundle.js';
import { flagOf } from '../../../modules/check-module.js';
import type { AnyModule } from '../../../modules/definition.js';

function describe(module: AnyModule): string {
  const needs = `resources per task: ${module.needs.cpus} cpus, ${module.needs.memMb} MB`;
  const lines = [`${module.name}: ${module.about ?? 'a module'}`, needs];
  if (module.takesInput === true) lines.push('reads input files: --input');
  for (const [name, option] of Object.entries(module.options ?? {})) {
    const form = option.type === 'flag' ? '' : ` <${option.type}>`;
    const fallback = option.type === 'flag' || option.default === '' ? '' : ` (default: ${option.default})`;
    lines.push(`  ${`${flagOf(name)}${form}`.padEnd(24)} ${option.about}${fallback}`);
  }
  return lines.join('\n');
}

/** Throws MeteError INVALID_ARGUMENT if the module does not exist or is invalid. */
export async function describeModule(module: string): Promise<string> {
  const directory = makeTemporaryDirectory('mete-job-');
  try {
    return describe((await bundleModule(module, directory)).module);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Null if that is no valid module; the help of `mete run` is then more useful than an error. */
export async function moduleHelp(module: string): Promise<string | null> {
  try {
    const more = 'mete run --help lists the options of mete run, such as --local and --detach.';
    return [`Usage: mete run [options] ${module} [module options...]`, await describeModule(module), more].join('\n\n');
  } catch (error) {
    if (error instanceof MeteError) return null;
    throw error;
  }
}
