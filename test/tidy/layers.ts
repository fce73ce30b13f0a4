/**
 * The table of modules: their layer, whether they are pure, and which npm packages they may use. A file imports only
 * from lower layers or its own module; modules of one layer do not import each other.
 */
export interface SourceModule {
  /** A folder (or file) below src/; the longest match counts. */
  readonly path: string;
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

export const MODULES: readonly SourceModule[] = [
  moduleAt('base', 0),
  // Only types: the interface of registry backends, which is asynchronous.
  moduleAt('base/registry-backend.ts', 0, {}, { pure: false }),
  // Names of files as bytes.
  moduleAt('base/file-names.ts', 0, {}, { pure: false }),
  moduleAt('base/package-folder.ts', 1, {}, { pure: false }),
  // Above pure modules, so that only shells use it.
  moduleAt('base/long-timer.ts', 4, {}, { pure: false }),
  moduleAt('protocol', 1, { typebox: '', msgpackr: '', protobufjs: 'protobuf/' }),
  moduleAt('authorizer', 1),
  moduleAt('report', 1),
  moduleAt('archive', 1, { zstddec: 'zstd' }, { pure: false }),
  moduleAt('resources', 2),
  moduleAt('jobs', 2),
  moduleAt('columns', 2),
  moduleAt('tls', 2, {}, { pure: false }),
  moduleAt('allocator', 3, { re2js: 'offer-constraints' }),
  moduleAt('images', 3, {}, { pure: false }),
  moduleAt('master/core', 4),
  moduleAt('agent/core', 4),
  moduleAt('framework/core', 4),
  moduleAt('workload', 4, { 'hdr-histogram-js': 'duration-histogram' }),
  moduleAt('native', 4, {}, { pure: false, importedOnlyBy: ['engine', 'storage', 'bin'] }),
  moduleAt('containers', 4, {}, { pure: false }),
  moduleAt('engine', 5),
  moduleAt('runner', 5, { msgpackr: 'journal' }),
  moduleAt('transport', 5, { ws: '', 'uWebSockets.js': '' }),
  moduleAt('http', 5),
  moduleAt('ha', 5, { 'node-zookeeper-client': '', etcd3: '' }),
  moduleAt('storage', 5, { lmdb: '' }),
  // Between agent and command host.
  moduleAt('executor/protocol', 5),
  moduleAt('telemetry', 5, { pino: '' }),
  moduleAt('config', 5),
  moduleAt('master/shell', 6),
  moduleAt('agent/shell', 6),
  moduleAt('executor', 6, { piscina: '', msgpackr: '', minizlib: 'decompress' }),
  moduleAt('framework/shell', 6, { esbuild: 'bundle', tinyglobby: 'inputs', msgpackr: '' }),
  moduleAt('sim', 6),
  moduleAt('load', 6),
  moduleAt('cli', 7, { commander: '', 'cli-table3': 'table', 'string-width': 'table', 'log-update': 'live' }),
  moduleAt('ui', 7, { preact: '' }, { typesOnlyFrom: ['protocol'], valuesFrom: ['columns'] }),
  moduleAt('bin', 8, {}, { otherFolders: ['bench/'] }),
  moduleAt('library', 8, { esbuild: 'function-code' }),
  moduleAt('index.ts', 9),
];

/** Folders beside src/ with the parts of the project and packages that they may import. Tests may import anything. */
export const OTHER_FOLDERS: readonly { path: string; mayImport: readonly string[]; packages: readonly string[] }[] = [
  { path: 'bench/', mayImport: ['bench/', 'src/'], packages: ['tinybench', 'msgpackr', 'typebox/compile'] },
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
  const matches = MODULES.filter((candidate) => below === candidate.path || below.startsWith(`${candidate.path}/`));
  return matches.sort((a, b) => b.path.length - a.path.length)[0] ?? null;
}
