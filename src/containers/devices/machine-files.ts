/** Reads what a machine says about its devices. Tests give it a made-up root directory and PATH. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { MAX_VALUES, parseLimitedJson } from '../../base/parse-limits.js';
import { decodeText } from '../../base/text-decoder.js';
import { namesIn, readOrEmpty } from '../../platform/system/files.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** A driver that hangs must not stop the agent. */
const TOOL_TIMEOUT_MS = 30_000;
const MAX_TOOL_BYTES = 64 * 2 ** 20;

export class MachineFiles {
  constructor(
    readonly environment: Environment,
    private readonly root = '/',
  ) {}

  path(path: string): string {
    return join(this.root, path);
  }

  has(path: string): boolean {
    return existsSync(this.path(path));
  }

  /** '' if the file cannot be read. */
  text(path: string): string {
    return readOrEmpty(this.path(path), 'utf8');
  }

  /** Sorted; empty if the directory cannot be read. */
  names(directory: string): string[] {
    return namesIn(this.path(directory)).sort();
  }

  /**
   * The output of a program, also if it fails: tools fail for one device and report the others. Null if it is missing.
   */
  output(program: string, ...args: string[]): Promise<string | null> {
    if (!(this.environment['PATH'] ?? '').split(':').some((folder) => existsSync(join(folder, program)))) {
      return Promise.resolve(null);
    }
    return new Promise((resolve) => {
      const options = { env: this.environment, maxBuffer: MAX_TOOL_BYTES };
      const child = execFile(program, args, options, (error, stdout, stderr) => {
        clearTimeout(timer);
        const text = `${stdout}\n${stderr}`;
        resolve(text.trim() === '' ? `no output, status ${error?.code ?? error?.signal ?? 0}` : text);
      });
      // A process that waits for a failed device may not even end with SIGKILL.
      const timer = setTimeout(() => {
        child.kill('SIGKILL');
        resolve(`no response within ${TOOL_TIMEOUT_MS / 1000} s`);
      }, TOOL_TIMEOUT_MS);
    });
  }
}

/** Parses a file in JSON, or else in YAML. */
export async function readDataFile(path: string, field: string): Promise<unknown> {
  const text = decodeText(readFileSync(path), { field, value: path });
  if (path.endsWith('.json')) return parseLimitedJson(text, MAX_VALUES.file, { field, value: path });
  const { parseYaml } = await import('../../platform/settings/yaml-text.js');
  return parseYaml(text, { field, value: path });
}

export interface NodeNumbers {
  readonly type: 'b' | 'c';
  readonly major: number;
  readonly minor: number;
}

/** The numbers of a file in /dev; null if it is none. Linux has 12 bits for major, and 20 for minor numbers. */
export function numbersOf(path: string): NodeNumbers | null {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined || !(stats.isCharacterDevice() || stats.isBlockDevice())) return null;
  const { rdev } = stats;
  const type = stats.isBlockDevice() ? 'b' : 'c';
  return { type, major: (rdev >> 8) & 0xfff, minor: (rdev & 0xff) | ((rdev >>> 12) & 0xfff00) };
}
