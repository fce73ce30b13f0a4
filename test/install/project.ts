/** A project of a user, in a temporary directory. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const FOLDER = process.env['METE_INSTALL_FOLDER'] ?? '';
const TIMEOUT_MS = 900_000;

/** The shell of a user has neither the settings of mete nor those that `npm run` took from this project. */
const OURS = /^(METE_|NODE_TEST_|npm_(package|lifecycle|command|config_(local_prefix|strict_allow_scripts)))/;
const ENVIRONMENT = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !OURS.test(name))),
  PATH: (process.env['PATH'] ?? '')
    .split(delimiter)
    .filter((path) => !path.includes('node_modules'))
    .join(delimiter),
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_prefer_offline: 'true',
};

export interface Printed {
  readonly stdout: string;
  readonly stderr: string;
}

export class Project {
  readonly folder = mkdtempSync(join(FOLDER, 'project-'));

  constructor(files: Readonly<Record<string, string>> = {}) {
    this.write({ 'package.json': '{ "name": "user", "private": true }', ...files });
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.folder, name), text);
  }

  /** Runs a program, which must end by itself with this exit code. */
  run([program = '', ...args]: readonly string[], status = 0): Printed {
    const options = { cwd: this.folder, env: ENVIRONMENT, encoding: 'utf8', timeout: TIMEOUT_MS } as const;
    const ended = spawnSync(program, args, options);
    const why = ended.error?.message ?? `${ended.stdout}${ended.stderr}`;
    assert.equal(ended.status, status, `${[program, ...args].join(' ')}\n${why}`);
    return ended;
  }

  /** Like `run`; also returns the wall time and the CPU time of all its processes. */
  time(command: readonly string[]): Printed & { readonly took: string } {
    const printed = this.run(['bash', '-c', 'TIMEFORMAT="took %R %U %S"; time "$@"', 'time', ...command]);
    const [wall = 0, user = 0, system = 0] = /^took (.*)$/m.exec(printed.stderr)![1]!.split(' ').map(parseFloat);
    return { ...printed, took: `${wall.toFixed(1)} s, ${(user + system).toFixed(1)} s of CPU time` };
  }
}

const tools = new Map<string, Project>();

/** Installs a package once; returns the path of one of its files. */
export function tool(name: string, file: string): string {
  let project = tools.get(name);
  if (project === undefined) {
    project = new Project();
    project.run(['npm', 'install', '--ignore-scripts', name]);
    tools.set(name, project);
  }
  return join(project.folder, 'node_modules', name.slice(0, name.lastIndexOf('@')), file);
}
