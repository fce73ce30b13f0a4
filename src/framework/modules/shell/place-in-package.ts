/**
 * Node cannot load the TypeScript of a package that travels as its folder, so such a file is bundled all the same. It
 * gets its place in the sent folder, from which it finds the files and dependencies of its package.
 */
import type { PluginBuild } from 'esbuild';

/** The namespace of the modules that export such a place. */
export const SENT_PLACE = 'sent-place';

/** `alias`: the package's folder of `node_modules`. `name`: the path of the file in it. */
export function withSentPlace(text: string, alias: string, name: string): string {
  const request = JSON.stringify(`${SENT_PLACE}:${JSON.stringify([alias, name])}`);
  // Unless the file creates its own `require`, it has that of the bundle, which resolves from another folder.
  const body = /\bcreateRequire\b/.test(text)
    ? text
    : text.replace(/(?<![\w$.'"`])require\.resolve\(/g, '__metePlace.resolve(');
  return `import __meteSentPlace from ${request}; var __metePlace = __meteSentPlace;${body}`;
}

export function serveSentPlaces(set: PluginBuild): void {
  set.onResolve({ filter: new RegExp(`^${SENT_PLACE}:`) }, ({ path }) => ({
    path: path.slice(SENT_PLACE.length + 1),
    namespace: SENT_PLACE,
  }));
  set.onLoad({ filter: /./, namespace: SENT_PLACE }, ({ path }) => ({
    contents: `
      import { createRequire } from 'node:module';
      import { dirname, join } from 'node:path';
      import { pathToFileURL } from 'node:url';
      const [alias, name] = ${path};
      const filename = join(dirname(require.resolve('./node_modules/' + alias + '/package.json')), name);
      const { resolve } = createRequire(filename);
      export default { filename, dirname: dirname(filename), url: pathToFileURL(filename).href, resolve };`,
  }));
}
