/** The default work directory of an agent. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export function workDirOf({ workDir }: { readonly workDir?: string | undefined }): string {
  return workDir ?? join(tmpdir(), `mete-agent-${process.getuid?.() ?? -1}`);
}
