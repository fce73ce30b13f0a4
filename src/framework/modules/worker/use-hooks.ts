/** Installs the bundle of package-hooks.ts in this thread, and in its threads and forks. */
import { randomUUID } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { HOOKS_FILE, type HookSettings, PRELOAD_FILE } from './sent-code.js';

interface Hooks {
  install(settings: HookSettings, bundle: readonly [file: string, code: string]): void;
}

/** Call it before a bundle is imported from its `file`. */
export function useHooks(settings: HookSettings, file: string, code: string): void {
  const preload = join(settings.root, PRELOAD_FILE);
  const install = `require('./${HOOKS_FILE}').default.install(${JSON.stringify(settings)})`;

  // Other threads may be reading the file. A fork may bring a Node that is too old for the hooks.
  const partial = `${preload}.${randomUUID()}`;
  writeFileSync(partial, `if (parseInt(process.versions.node) >= 18) ${install};\n`);
  renameSync(partial, preload);

  const loaded = createRequire(preload)(`./${HOOKS_FILE}`) as { default: Hooks };
  loaded.default.install(settings, [file, code]);
}
