/** Python packages in a virtual environment of their own. */
import { join } from 'node:path';
import { INSTALL_MS, lastLines, MissingTool, runTool, Unavailable } from './client.js';

/** The system's Python comes first, since it finds Debian's packages. */
const PYTHONS = ['/usr/bin/python3', 'python3'];

/** Errors of pip if its index is unreachable or does not have the package. */
const NO_REGISTRY = /No matching distribution|Could not find a version|connection|timed out|HTTP error|resolve/i;

/**
 * Installs packages, with options of pip before them, into the directory. Returns the path of its Python, or throws
 * Unavailable.
 */
export async function installWithPip(place: string, packages: readonly string[]): Promise<string> {
  for (const python of PYTHONS) {
    const made = await runTool(python, ['-m', 'venv', '--system-site-packages', place], { limitMs: INSTALL_MS });
    if (made.code !== 0) continue;
    const program = join(place, 'bin', 'python');
    const args = ['-m', 'pip', 'install', '--quiet', '--retries', '2', '--timeout', '20', ...packages];
    const installed = await runTool(program, args, { limitMs: INSTALL_MS });
    if (installed.code === 0) return program;
    const text = lastLines(installed);
    if (NO_REGISTRY.test(text)) throw new Unavailable(`PyPI: ${text.split('\n').at(-1)}`);
    throw new Error(`pip install ${packages.join(' ')}: ${text}`);
  }
  throw new MissingTool('there is no python3 with venv; install python3-venv');
}
