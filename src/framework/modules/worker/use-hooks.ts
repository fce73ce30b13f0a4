/** Installs the bundle of package-hooks.ts in this thread, and in its threads and forks. */
import { randomUUID } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { HOOKS_FILE, type ThreadSettings } from './sent-code.js';

interface Hooks {
  install(settings: ThreadSettings): void;
}

const THREAD = randomUUID();

/** The settings that differ between the threads of an executor, or that this one finds by itself. */
export function ownSettings(root: string): Pick<ThreadSettings, 'root' | 'startedMs' | 'preload' | 'faultsFile'> {
  const startedMs = Date.now() - 1000 * process.uptime();
  return { root, startedMs, preload: join(root, `preload-${THREAD}.cjs`), faultsFile: join(root, `faults-${THREAD}`) };
}

/** Call it before a bundle is imported. */
export function useHooks(settings: ThreadSettings): void {
  const { preload } = settings;
  const install = `require('./${HOOKS_FILE}').default.install(${JSON.stringify(settings)})`;

  // Other threads may be reading the file. A fork may bring a Node that is too old for the hooks.
  const partial = `${preload}.${randomUUID()}`;
  writeFileSync(partial, `if (parseInt(process.versions.node) >= 18) ${install};\n`);
  renameSync(partial, preload);

  const loaded = createRequire(preload)(`./${HOOKS_FILE}`) as { default: Hooks };
  loaded.default.install(settings);
}
