/** Installs packages below a directory, without changes to the system. */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { outputOf } from './programs.js';

/** The interpreter that has the Python packages. */
export function pythonIn(directory: string): string {
  return join(directory, 'python', 'bin', 'python');
}

export function installPython(directory: string, requirement: string): void {
  if (!existsSync(pythonIn(directory))) outputOf('python3', ['-m', 'venv', join(directory, 'python')]);
  outputOf(pythonIn(directory), ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', requirement]);
}

/** Unpacks Debian packages and missing dependencies; their services are not started. */
export function installDebian(directory: string, packages: readonly string[]): void {
  const archives = join(directory, 'archives');
  mkdirSync(join(archives, 'partial'), { recursive: true });
  const options = ['-o', `Dir::Cache::archives=${archives}`, '-o', 'Debug::NoLocking=true', '--no-install-recommends'];
  outputOf('apt-get', ['install', '--yes', '--download-only', ...options, ...packages]);
  for (const file of readdirSync(archives).filter((name) => name.endsWith('.deb'))) {
    outputOf('dpkg-deb', ['--extract', join(archives, file), join(directory, 'debian')]);
  }
}

/** Folders of unpacked libraries, those of Slurm's plugins included. */
export function librariesIn(directory: string): string[] {
  const root = join(directory, 'debian', 'usr', 'lib');
  const folders = readdirSync(root).filter((name) => name.includes('-linux-'));
  return folders.flatMap((name) => [join(root, name), join(root, name, 'slurm-wlm')]);
}

/** The environment in which unpacked programs find each other and their libraries. */
export function debianEnvironment(directory: string): NodeJS.ProcessEnv {
  const programs = ['bin', 'sbin'].map((name) => join(directory, 'debian', 'usr', name));
  const libraries = librariesIn(directory).join(':');
  return { ...process.env, PATH: [...programs, process.env.PATH].join(':'), LD_LIBRARY_PATH: libraries };
}
