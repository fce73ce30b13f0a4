/** A git repository with the layout of the releases of uWebSockets.js. It has the binaries of mete's copy. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '../../scripts/lib/process.mjs';
import { installHint } from '../../src/platform/transport/load-uws.js';
import { Project } from './project.js';

/** The arguments of npm in mete's hint, for that repository in place of GitHub. */
export function originalUwsArguments(): string[] {
  const repository = new Project({
    'package.json': JSON.stringify({ name: 'uWebSockets.js', version: '20.52.0', main: 'uws.js' }),
    'uws.js': 'module.exports = require(`./uws_${process.platform}_${process.arch}_${process.versions.modules}.node`);',
  });
  cpSync(join(ROOT, 'dist/uws'), repository.folder, { recursive: true });
  repository.run(['git', 'init']);
  repository.run(['git', 'add', '.']);
  repository.run(['git', '-c', 'user.name=test', '-c', 'user.email=test@example.org', 'commit', '-m', 'Release']);

  const [, command] = installHint().split(': npm ');
  return [...command.split(' ').slice(0, -1), `git+${pathToFileURL(repository.folder).href}`];
}
