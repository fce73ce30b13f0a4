/** The output of `mete version`. */
import { packageVersion } from '../../base/package-folder.js';
import type { ChosenEngine } from '../../allocator/native/create-engine.js';
import type { ChosenTransport } from '../../platform/transport/choose-transport.js';
import { MESOS_VERSION } from '../../protocol/mesos-version.js';

interface Details {
  readonly engine: ChosenEngine;
  readonly transport: ChosenTransport;
  /** Where its library is from; null if there is no choice. */
  readonly origin: string | null;
}

/** The version in one line; with details also engine and transport, the reasons for them, and the platform. */
export function describeVersion(details: Details | null): string {
  const version = `mete ${packageVersion()} (Mesos API ${MESOS_VERSION})`;
  if (details === null) return version;
  const {
    engine,
    origin,
    transport: { transport, reasons },
  } = details;
  return [
    version,
    `engine: ${engine.name}`,
    ...engine.reasons.map((reason) => `  native engine not used: ${reason}`),
    `node: ${process.version} (${process.platform} ${process.arch})`,
    `transport: ${transport.name}${origin === null ? '' : ` (${origin})`}`,
    ...(reasons.length === 0 ? [] : [`  uWebSockets.js not used: ${reasons.join('; ')}`]),
  ].join('\n');
}
