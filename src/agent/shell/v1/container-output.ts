/** The output of nested containers, in `containers/ID` of the executor's sandbox. */
import { appendFile, closeSync, constants, openSync, rmdirSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathOfOpenFile } from '../../../platform/system/system.js';
import { promisify } from 'node:util';
import { closeOutput, createDirectory, openOutput } from '../../../containers/sandbox/sandbox.js';
import { makeInSandbox } from '../../../containers/sandbox/sandbox-links.js';
import type { ProcessIo } from '../../../protocol/messages/agent-operator.js';

/** A client of the output. */
export interface Reader {
  readonly send: (record: ProcessIo) => Promise<void>;
  readonly close: () => void;
}

const PARENT = 'containers';

const append = promisify(appendFile);

/** Appends the output to `stdout` and `stderr` in the container's directory. Throws MeteError NOT_AVAILABLE. */
export function recordOutput(sandbox: string, containerId: string): Reader {
  const directory = makeInSandbox(sandbox, [PARENT, containerId]);
  createDirectory(directory, null);
  const files = openOutput({ stdout: join(directory, 'stdout'), stderr: join(directory, 'stderr') }, null);
  return {
    send: async (record) => {
      if (record.type !== 'DATA') return;
      const file = record.body.type === 'STDERR' ? files.stderr : files.stdout;
      if (file !== 'ignore') await append(file, record.body.data);
    },
    close: () => closeOutput(files),
  };
}

/**
 * Removes the output of a container and its directory, unless that has other files. Tasks can replace directories of
 * their sandbox by links, so each one is opened without following links, and its files are removed through it.
 */
export function removeOutput(sandbox: string, containerId: string): void {
  const flags = constants.O_DIRECTORY | constants.O_NOFOLLOW;
  const opened: number[] = [];
  const open = (path: string): string => {
    const descriptor = openSync(path, flags);
    opened.push(descriptor);
    return pathOfOpenFile(descriptor, path);
  };
  try {
    const parent = open(join(sandbox, PARENT));
    const own = open(join(parent, containerId));
    for (const name of ['stdout', 'stderr']) unlinkSync(join(own, name));
    rmdirSync(join(parent, containerId));
  } catch {
    // It does not exist or has other files; it is removed with the sandbox.
  } finally {
    for (const descriptor of opened) closeSync(descriptor);
  }
}
