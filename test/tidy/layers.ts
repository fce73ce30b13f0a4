/**
 * What a file of src may import. The top-level folders are the layers: imports go to lower layers only. Within a
 * folder, the table of modules separates cores from shells, and says who may use which npm package.
 */

/** The top-level folders of src, from the bottom. Those of one layer do not import each other. */
export const LAYERS: readonly (readonly string[])[] = [
  ['base'],
  ['protocol', 'charts'],
  ['resources', 'modules', 'authorizer'],
  ['allocator'],
  ['platform'],
  ['containers'],
  ['master', 'agent', 'framework'],
  ['jobs'],
  ['sim'],
  ['daemon'],
  ['clients', 'library'],
  ['bin', 'index.ts'],
];

export function topFolder(module: SourceModule): string {
  return module.path.split('/')[0] ?? '';
}

/** The index of a top-level folder in `LAYERS`; -1 if it is in none. */
export function layerIndex(folder: string): number {
  return LAYERS.findIndex((folders) => folders.includes(folder));
}

export interface SourceModule {
  /** A folder (or file) below src/; the longest match counts. */
  readonly path: string;
  /** Further folders of the module. */
  readonly also?: readonly string[];
  /** Within its top-level folder, a module imports only from modules of a lower rank. */
  readonly rank: number;
  /** No node:* modules, clocks, randomness, timers, console or promises: the same input gives the same output. It imports only pure modules. */
  readonly pure: boolean;
  /** npm packages with a prefix of the file names, or the folder, that may import them ('' = all). */
  readonly packages: Readonly<Record<string, string>>;
  /** The only modules that may import this one; absent: all in higher layers. */
  readonly importedOnlyBy?: readonly string[];
  /** Folders beside src/ that this module may import. */
  readonly otherFolders?: readonly string[];
  /** The only modules this one may import, and only their types; absent: all in lower layers. */
  readonly typesOnlyFrom?: readonly string[];
  /** With `typesOnlyFrom`: modules that it may import completely. */
  readonly valuesFrom?: readonly string[];
}

function pure(
  path: string,
  rank: number,
  packages: Record<string, string> = {},
  more: Partial<SourceModule> = {},
): SourceModule {
  return { path, rank, pure: true, packages, ...more };
}

function impure(...given: Parameters<typeof pure>): SourceModule {
  return { ...pure(...given), pure: false };
}

export const MODULES: readonly SourceModule[] = [
  pure('base', 0),
  // Only types: the interface of registry backends, which is asynchronous.
  impure('base/registry-backend.ts', 0),
  // Names of files as bytes.
  impure('base/file-names.ts', 0),
  impure('base/replace-file.ts', 0),
  impure('base/tickets.ts', 0),
  impure('base/package-folder.ts', 1),
  impure('base/own-user.ts', 1),
  impure('base/long-timer.ts', 1, {}, { also: ['base/wait.ts'] }),

  pure('protocol', 0, { typebox: '', msgpackr: '', protobufjs: 'protobuf-package' }),
  pure('charts', 0, { 'd3-array': 'd3-package', 'd3-scale': 'd3-package', 'd3-shape': 'd3-package' }),
  pure('resources', 0),
  pure('modules', 0),
  pure('authorizer', 0),

  pure('allocator', 0, { re2js: 'offer-constraints' }),
  impure(
    'allocator/native',
    1,
    {},
    {
      importedOnlyBy: ['allocator/native/create-engine.ts', 'platform/storage', 'platform/system', 'containers', 'bin'],
    },
  ),
  impure('allocator/native/create-engine.ts', 2),

  impure('platform/system', 0),
  impure('platform/tls', 1),
  impure('platform/runner', 2, { msgpackr: 'journal' }),
  impure('platform/transport', 2, { ws: '', 'uWebSockets.js': '' }),
  impure('platform/http', 2),
  impure('platform/ha', 2, { 'node-zookeeper-client': 'zookeeper-package', etcd3: '' }),
  impure('platform/storage', 2, { lmdb: '', s3mini: 's3-package' }),
  impure('platform/telemetry', 3, { pino: '', 'prom-client': 'prom-client-package' }),
  impure('platform/settings', 2, { yaml: 'yaml-text' }),

  impure('containers/archive', 0, { zstddec: 'zstd' }),
  impure('containers/images', 1),
  impure('containers', 2),

  pure('master/core', 0),
  impure('master/shell', 1),

  pure('agent/core', 0),
  // Between agent and command host.
  impure('agent/executor/protocol', 1),
  impure('agent/shell', 2),
  impure('agent/executor', 2, { piscina: '', msgpackr: '', minizlib: 'decompress' }),

  pure('framework/driver/core', 0, {}, { also: ['framework/task/core', 'framework/modules/core'] }),
  // Code that clients bundle, and that runs in the worker threads of agents.
  impure('framework/modules/worker', 0),
  impure(
    'framework/driver/shell',
    1,
    {
      esbuild: '',
      tinyglobby: 'input-paths',
      msgpackr: '',
      ignore: 'ignore-rules',
      typescript: 'decorator-metadata',
      acorn: 'function-',
    },
    { also: ['framework/task/shell', 'framework/modules/shell'] },
  ),

  pure('jobs/core', 0),
  impure('jobs/shell', 1),
  impure('jobs/files', 1, { yaml: 'job-syntax' }),

  pure('sim/report', 0),
  pure('sim/workloads/model', 1, { 'hdr-histogram-js': 'histogram-package', papaparse: 'csv-package' }),
  impure('sim', 2),
  impure('sim/load', 2),

  impure('daemon/settings', 0),
  impure('daemon', 1),

  pure('clients/columns', 0),
  impure('clients/common', 1),
  impure(
    'clients/cli',
    2,
    { commander: '', 'cli-table3': 'table', 'string-width': 'table', 'log-update': 'live' },
    { also: ['clients/slurm'] },
  ),
  impure(
    'clients/ui',
    2,
    { preact: '' },
    { typesOnlyFrom: ['protocol'], valuesFrom: ['clients/columns', 'clients/common', 'charts'] },
  ),
  impure('library', 0),

  impure('bin', 0, {}, { otherFolders: ['bench/'] }),
  impure('index.ts', 0),
];

/** Folders beside src/ with the parts of the project and packages that they may import. Tests may import anything. */
export const OTHER_FOLDERS: readonly { path: string; mayImport: readonly string[]; packages: readonly string[] }[] = [
  { path: 'bench/', mayImport: ['bench/', 'src/'], packages: ['tinybench', 'piscina', 'msgpackr', 'typebox/compile'] },
  { path: 'scripts/', mayImport: ['scripts/'], packages: ['typescript', 'esbuild'] },
];

/** C++: the folders below native/ that a folder may include; `node`: whether Node's headers are allowed. */
export const NATIVE_FOLDERS: readonly { path: string; mayInclude: readonly string[]; node: boolean }[] = [
  { path: 'native/core/', mayInclude: ['core/'], node: false },
  { path: 'native/binding/', mayInclude: ['binding/', 'core/'], node: true },
  { path: 'native/launcher/', mayInclude: ['launcher/'], node: false },
  { path: 'native/test/', mayInclude: ['test/', 'fuzz/', 'core/', 'launcher/'], node: false },
  { path: 'native/fuzz/', mayInclude: ['fuzz/', 'core/', 'launcher/'], node: false },
];

export function moduleOf(path: string): SourceModule | null {
  const below = path.replace(/^src\//, '');
  const matches = MODULES.flatMap((module) =>
    [module.path, ...(module.also ?? [])].map((at) => ({ at, module })),
  ).filter(({ at }) => below === at || below.startsWith(`${at}/`));
  return matches.sort((a, b) => b.at.length - a.at.length)[0]?.module ?? null;
}
