/** Checks the imports of src, bench, scripts and native against the table in layers.ts. */
import { OTHER_FOLDERS, NATIVE_FOLDERS, layerIndex, moduleOf, topFolder, type SourceModule } from './layers.js';
import { importsOf, packageOf, resolveImport, type Violation, type Import, type TextFile } from './sources.js';

/** Forbidden imports of TypeScript and script files; ignores paths outside src, bench and scripts. */
export function checkLayers(files: readonly TextFile[]): Violation[] {
  return files.flatMap((file) => {
    const reasonOf = file.path.startsWith('src/') ? srcReason : folderReason;
    return importsOf(file).flatMap((named) => {
      const reason = reasonOf(file.path, named);
      return reason === null ? [] : [{ path: file.path, line: named.line, reason }];
    });
  });
}

function srcReason(path: string, named: Import): string | null {
  const own = moduleOf(path);
  if (own === null || layerIndex(topFolder(own)) < 0) return 'is in no module of the table in test/tidy/layers.ts';
  const target = resolveImport(path, named.specifier);
  return target === null ? packageReason(path, own, named.specifier) : moduleReason(own, target, named);
}

function packageReason(path: string, own: SourceModule, specifier: string): string | null {
  if (specifier.startsWith('node:')) {
    return own.pure ? `${own.path} is pure and may not import ${specifier}` : null;
  }
  const name = packageOf(specifier);
  const prefix = own.packages[name];
  if (prefix === undefined) return `${own.path} may not import the package ${name}`;
  if (prefix.endsWith('/') && path.startsWith(`src/${own.path}/${prefix}`)) return null;
  if (path.slice(path.lastIndexOf('/') + 1).startsWith(prefix)) return null;
  return `only ${own.path}/${prefix}* may import the package ${name}`;
}

function moduleReason(own: SourceModule, target: string, named: Import): string | null {
  if (own.otherFolders?.some((folder) => target.startsWith(folder)) === true) return null;
  const other = target.startsWith('src/') ? moduleOf(target) : null;
  if (other === null) return `${named.specifier} leads to no module of src`;
  if (other === own) return null;
  if (own.valuesFrom?.includes(other.path) === true) return null;
  if (own.typesOnlyFrom !== undefined) {
    if (!own.typesOnlyFrom.includes(other.path)) return `${own.path} may not import ${other.path}`;
    return named.typeOnly ? null : `${own.path} may import types only from ${other.path}`;
  }
  const upwards = upwardReason(own, other);
  if (upwards !== null) return upwards;
  if (own.pure && !other.pure && !named.typeOnly) return `${own.path} is pure and may not import ${other.path}`;
  const only = other.importedOnlyBy;
  if (only !== undefined && !only.includes(own.path)) return `${other.path} may be imported only by ${only.join(', ')}`;
  return null;
}

/** Why an import does not go downwards: by layer between top-level folders, by rank within one. */
function upwardReason(own: SourceModule, other: SourceModule): string | null {
  const from = topFolder(own);
  const to = topFolder(other);
  if (from === to) {
    return other.rank < own.rank ? null : `${own.path} may not import ${other.path}, whose rank is not lower`;
  }

  if (layerIndex(to) === layerIndex(from)) return `${from} and ${to} are folders of one layer`;
  return layerIndex(to) < layerIndex(from) ? null : `${from} may not import ${to}, which is above it`;
}

function folderReason(path: string, named: Import): string | null {
  const folder = OTHER_FOLDERS.find((candidate) => path.startsWith(candidate.path));
  if (folder === undefined || named.specifier.startsWith('node:')) return null;
  const target = resolveImport(path, named.specifier);
  if (target === null) {
    return folder.packages.includes(named.specifier) ? null : `${folder.path} may not import ${named.specifier}`;
  }
  const isAllowed = folder.mayImport.some((prefix) => target.startsWith(prefix));
  return isAllowed ? null : `${folder.path} may not import ${target}`;
}

/** Import cycles among the given files, each reported once, for its first path in alphabetical order. */
export function checkCycles(files: readonly TextFile[]): Violation[] {
  const edges = new Map(files.map((file) => [file.path, importsOf(file).map((named) => named.specifier)]));
  const violations: Violation[] = [];
  const done = new Set<string>();
  const trail: string[] = [];
  const visit = (path: string): void => {
    const at = trail.indexOf(path);
    if (at >= 0) {
      const cycle = [...trail.slice(at), path];
      violations.push({ path, line: 1, reason: `is in an import cycle: ${cycle.join(' -> ')}` });
      return;
    }
    if (done.has(path)) return;
    trail.push(path);
    for (const specifier of edges.get(path) ?? []) {
      const target = resolveImport(path, specifier);
      if (target !== null && edges.has(target)) visit(target);
    }
    trail.pop();
    done.add(path);
  };
  for (const path of [...edges.keys()].sort()) visit(path);
  return violations;
}

const NODE_HEADER = /^(napi.*|node.*|js_native_api.*|v8.*|uv)\.h$/;

/** Forbidden includes of C++ files: Node's headers outside the binding, and folders that the table does not allow. */
export function checkIncludes(files: readonly TextFile[]): Violation[] {
  return files.flatMap((file) => {
    const folder = NATIVE_FOLDERS.find((candidate) => file.path.startsWith(candidate.path));
    if (folder === undefined) return [{ path: file.path, line: 1, reason: 'is in no folder of NATIVE_FOLDERS' }];
    return file.text.split('\n').flatMap((text, index) => {
      const [, quote, name = ''] = /^\s*#\s*include\s*([<"])([^>"]+)[>"]/.exec(text) ?? [];
      const line = index + 1;
      if (NODE_HEADER.test(name) && !folder.node) return [{ path: file.path, line, reason: `may not include ${name}` }];
      if (quote !== '"' || folder.mayInclude.some((prefix) => name.startsWith(prefix))) return [];
      return [{ path: file.path, line, reason: `may not include "${name}" (name headers from native/)` }];
    });
  });
}
