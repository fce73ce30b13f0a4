/**
 * The table of modules: their layer, whether they are pure, and which npm packages they may use. A file imports only
 * from lower layers or its own module; modules of one layer do not import each other.
 */
export interface SourceModule {
  /** A folder (or file) below src/; the longest match counts. */
  readonly path: string;
  /** Further folders of the module. */
  readonly also?: readonly string[];
  readonly layer: number;
  /** No node:* modules, clocks, randomness, timers, console or promises: the same input gives the same output. */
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

function moduleAt(
  path: string,
  layer: number,
  packages: Record<string, string> = {},
  more: Partial<SourceModule> = {},
): SourceModule {
  return { path, layer, pure: layer <= 4, packages, ...more };
}

const IMPURE = { pure: false };

export const MODULES: readonly SourceModule[] = [
  moduleAt('base', 0),
  // Only types: the interface of registry backends, which is asynchronous.
  moduleAt('base/registry-backend.ts', 0, {}, IMPURE),
  // Names of files as bytes.
  moduleAt('base/file-names.ts', 0, {}, IMPURE),
  moduleAt('base/replace-file.ts', 0, {}, IMPURE),
  // Uses node:zlib.
  moduleAt('base/crc32.ts', 0, {}, IMPURE),
  moduleAt('base/package-folder.ts', 1, {}, IMPURE),
  moduleAt('base/own-user.ts', 1, {}, IMPURE),
  // Above pure modules, so that only shells use it.
  moduleAt('base/long-timer.ts', 4, {}, { ...IMPURE, also: ['base/wait.ts'] }),
  moduleAt('platform/system', 1, {}, IMPURE),
  moduleAt('protocol', 1, { typebox: '', msgpackr: '', protobufjs: 'protobuf/' }),
  moduleAt('master/authorizer', 1),
  moduleAt('sim/report', 1),
  moduleAt('containers/archive', 1, { zstddec: 'zstd' }, IMPURE),
  moduleAt('master/authorizer/viewing.ts', 2),
  moduleAt('resources', 2),
  moduleAt('modules', 2),
  moduleAt('clients/columns', 2),
  moduleAt('platform/tls', 2, {}, IMPURE),
  moduleAt('allocator', 3, { re2js: 'offer-constraints' }),
  moduleAt('containers/images', 3, {}, IMPURE),
  moduleAt('master/core', 4),
  moduleAt('agent/core', 4),
  moduleAt('framework/driver/core', 4, {}, { also: ['framework/task/core', 'framework/modules/core'] }),
  moduleAt('sim/workloads/model', 4, { 'hdr-histogram-js': 'duration-histogram' }),
  moduleAt(
    'allocator/native',
    4,
    {},
    {
      pure: false,
      importedOnlyBy: ['allocator/native/create-engine.ts', 'platform/storage', 'bin'],
    },
  ),
  moduleAt('containers', 4, { yaml: 'yaml-text' }, IMPURE),
  moduleAt('jobs/core', 5, {}, { pure: true }),
  moduleAt('allocator/native/create-engine.ts', 5),
  moduleAt('platform/runner', 5, { msgpackr: 'journal' }),
  moduleAt('platform/transport', 5, { ws: '', 'uWebSockets.js': '' }),
  moduleAt('platform/http', 5),
  moduleAt('platform/ha', 5, { 'node-zookeeper-client': '', etcd3: '' }),
  moduleAt('platform/storage', 5, { lmdb: '' }),
  moduleAt('platform/telemetry', 5, { pino: '' }),
  // Between agent and command host.
  moduleAt('agent/executor/protocol', 5),
  moduleAt('daemon/settings', 5),
  // The job controllers run in the master's process.
  moduleAt('master/shell', 6, {}, { also: ['jobs/shell'] }),
  moduleAt('jobs/files', 6, { yaml: 'job-syntax' }),
  moduleAt('agent/shell', 6),
  moduleAt('agent/executor', 6, { piscina: '', msgpackr: '', minizlib: 'decompress' }),
  moduleAt(
    'framework/driver/shell',
    6,
    { esbuild: 'bundle', tinyglobby: 'inputs', msgpackr: '' },
    {
      also: ['framework/task/shell', 'framework/modules/shell'],
    },
  ),
  moduleAt('sim', 6),
  moduleAt('sim/load', 6),
  moduleAt('daemon', 7),
  moduleAt(
    'clients/cli',
    8,
    { commander: '', 'cli-table3': 'table', 'string-width': 'table', 'log-update': 'live' },
    {
      also: ['clients/slurm'],
    },
  ),
  moduleAt('clients/ui', 8, { preact: '' }, { typesOnlyFrom: ['protocol'], valuesFrom: ['clients/columns'] }),
  moduleAt('library', 8, { esbuild: 'function-' }),
  moduleAt('bin', 9, {}, { otherFolders: ['bench/'] }),
  moduleAt('index.ts', 9),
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
