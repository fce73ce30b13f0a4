/** The output of `mete version`. */
import { packageVersion } from '../../base/package-folder.js';
import type { ChosenEngine } from '../../allocator/native/create-engine.js';
import { MESOS_VERSION } from '../../protocol/mesos-version.js';

/** The version in one line; with an engine also its name, the reasons for it and the platform. */
export function describeVersion(engine: ChosenEngine | null): string {
  const lines = [`mete ${packageVersion()} (Mesos API ${MESOS_VERSION})`];
  if (engine !== null) {
    lines.push(`engine: ${engine.name}`);
    for (const reason of engine.reasons) lines.push(`  native engine not used: ${reason}`);
    lines.push(`node: ${process.version} (${process.platform} ${process.arch})`);
  }
  return lines.join('\n');
}
