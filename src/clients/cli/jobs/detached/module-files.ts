/** The files of a module that runs with a driver: its inputs and `--file` on the way there, and its `--out` file on the way back. */
import { writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative, sep } from 'node:path';
import { originVariables } from '../../../../framework/modules/shell/input-origin.js';
import { gatherInputs } from '../../../../framework/modules/shell/inputs.js';
import { pathsFile } from '../../../../framework/modules/shell/sent-files.js';
import { CARRIED_FOLDER } from '../../../../framework/modules/worker/sent-code.js';
import { writeOutput } from '../../../../platform/storage/output-file.js';
import type { CommandContext } from '../../context.js';
import { noSandbox, openSandbox } from '../../tasks/sandbox.js';
import { findRuns } from '../../tasks/task-runs.js';
import { pathBelow } from '../../../../framework/task/shell/ignore-rules.js';
import { type LocalFiles, localFiles, packed, withFiles } from '../files/local-files.js';
import { LOG_FILE } from '../../../../containers/sandbox/log-folder.js';
import { nameInSandbox, RESERVED_NAMES } from '../../../../framework/task/shell/local-tree.js';
import type { JobView } from '../managed/requests.js';
import type { JobClient } from '../managed/submit.js';
import { INPUT_NAMES_FILE, type PackedFile } from './package.js';

/** The directory in the driver's sandbox for inputs from outside the working directory. */
const INPUTS = 'inputs';

/** The deepest directory that contains all files. */
function commonDirectory(paths: readonly string[]): string {
  let common = dirname(paths[0] ?? sep);
  for (const path of paths) {
    while (common !== dirname(common) && !path.startsWith(`${common}${sep}`)) common = dirname(common);
  }
  return common;
}

/** Inputs below the working directory keep their paths, as the files of a command do. `taken`: names in the sandbox. */
export async function packInputs(
  inputs: readonly string[],
  taken: readonly string[],
  { err }: CommandContext,
): Promise<PackedFile[]> {
  const paths = (await gatherInputs(inputs, 1, (text) => err(`mete: ${text}`))).map(({ path }) => path);

  const names = paths.flatMap((path) => pathBelow('.', path) ?? []);
  const isFree = (name: string): boolean => ![...RESERVED_NAMES, ...taken].includes(name.split('/')[0]!);
  if (names.length === paths.length && names.every(isFree)) return paths.map((path, i) => packed(path, names[i]!));

  const base = commonDirectory(paths);
  return paths.map((path) => packed(path, [INPUTS, ...relative(base, path).split(sep)].join('/')));
}

/** The variables by which a driver finds the original paths of what `packInputs` has named. */
export function inputVariables(inputs: readonly PackedFile[] | null): Record<string, string> {
  if (inputs?.[0] === undefined) return {};

  const { name, path } = inputs[0];
  const copies = inputs.every((input) => input.name.startsWith(`${INPUTS}/`)) ? `${INPUTS}/` : '';
  return originVariables({ copies: `./${copies}`, origin: path.slice(0, copies.length - name.length) });
}

/** A file that names the inputs, since a job has no room for thousands of flags. */
export async function packInputNames(inputs: readonly PackedFile[], directory: string): Promise<PackedFile> {
  const path = join(directory, INPUT_NAMES_FILE);
  await writeFile(path, JSON.stringify(inputs.map(({ name }) => name)));
  return packed(path, INPUT_NAMES_FILE);
}

/** The files of `--file`, in a folder of their own: the driver must tell them from inputs. Throws MeteError. */
export async function carriedFiles(
  paths: readonly string[],
  directory: string,
  { err }: CommandContext,
): Promise<LocalFiles> {
  const sources = paths.map((path) => ({ field: '--file', path, base: '.' }));
  const local = localFiles(sources, (text) => err(`mete: ${text}`));

  const listed: PackedFile[] = [];
  for (const { name, content } of pathsFile(paths)) {
    const path = join(directory, basename(name));
    await writeFile(path, content!);
    listed.push(packed(path, name));
  }

  const all = withFiles(local, listed);
  const moved = <T extends { readonly name: string }>(one: T): T => ({ ...one, name: `${CARRIED_FOLDER}/${one.name}` });
  return {
    entries: all.entries.map(moved),
    singleFiles: () => all.singleFiles()?.map(moved) ?? null,
    emptyFolders: () => all.emptyFolders().map(moved),
  };
}

/** Where a driver writes the file of `--out`. */
export function outInSandbox(out: string): string {
  const name = nameInSandbox(out);
  return RESERVED_NAMES.includes(name) || LOG_FILE.test(name) ? `out/${name}` : name;
}

/** Copies the `--out` file of a job that has succeeded to this machine. Throws MeteError. */
export async function fetchOut(
  out: string,
  job: JobView,
  { request, access }: JobClient,
  context: CommandContext,
): Promise<void> {
  const { tasks } = await findRuns({ request, context, isPrevious: false, maxIndices: 1 }, job.name, job);
  const task = tasks[0]!;
  const { files, findDirectory } = await openSandbox(request, access, task);
  const directory = await findDirectory();
  if (directory === null) throw noSandbox(task);

  const pieces: Uint8Array[] = [];
  await files.read(`${directory}/${outInSandbox(out)}`, { from: 0 }, (bytes) => void pieces.push(Buffer.from(bytes)));
  writeOutput('out', out, pieces);
}
