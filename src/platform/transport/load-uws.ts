/** Loads uWebSockets.js: the package of its makers if the user has installed it, else the copy in mete. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type * as UwsModule from 'uWebSockets.js';
import { orElse } from '../../base/or-else.js';
import { findPackageFolder, requireInPackage } from '../../base/package-folder.js';

export type Uws = typeof UwsModule;

/** `origin` says which one it is. `reasons` say why none loads. */
export type UwsLoad = { readonly uws: Uws; readonly origin: string } | { readonly reasons: readonly string[] };

const NAME = 'uWebSockets.js';
const COPY = `./dist/uws/uws_${process.platform}_${process.arch}_${process.versions.modules}.node`;

/** A release has binaries for only a few versions of Node. The oldest that fits needs the oldest glibc. */
const RELEASES = [
  { nodes: [22, 24], tag: 'v20.52.0', needs: '' },
  { nodes: [25], tag: 'v20.55.0', needs: ' (on Linux it needs glibc 2.38)' },
  { nodes: [26], tag: 'v20.67.0', needs: ' (on Linux it needs glibc 2.38)' },
];

export function installHint(node = parseInt(process.versions.node)): string {
  const release = RELEASES.find(({ nodes }) => nodes.includes(node));
  if (release === undefined) return `look for a release for Node ${node} at https://github.com/uNetworking/${NAME}`;

  const command = `npm install --allow-git=root uNetworking/${NAME}#${release.tag}`;
  return `to install the original for Node ${node}${release.needs}: ${command}`;
}

const firstLine = (error: unknown): string => String((error as Error).message).split('\n', 1)[0]!;

/** Null if it is not installed. The copy in a checkout of mete is not found, since it cannot be required. */
function loadInstalled(folder: string | null): UwsLoad | null {
  if (folder === null) return null;
  const load = createRequire(join(folder, 'package.json'));
  const path = orElse(() => load.resolve(NAME), null);
  if (path === null) return null;
  try {
    const { version } = JSON.parse(readFileSync(join(dirname(path), 'package.json'), 'utf8')) as { version: string };
    return { uws: load(path) as Uws, origin: `${NAME} ${version} in ${dirname(path)}` };
  } catch (error) {
    return { reasons: [`${dirname(path)} does not load: ${firstLine(error)}`, installHint()] };
  }
}

/** An installed package that does not load is not replaced by the copy, whose binaries are unverified. */
export function loadUwsLibrary(folder = findPackageFolder()): UwsLoad {
  const installed = loadInstalled(folder);
  if (installed !== null) return installed;
  try {
    return { uws: requireInPackage(COPY) as Uws, origin: `the copy of ${NAME} in mete` };
  } catch (error) {
    return { reasons: [`the copy in mete does not load: ${firstLine(error)}`, installHint()] };
  }
}
