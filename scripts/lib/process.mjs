/**
 * Runs other programs. It must work on a fresh clone before packages are installed: no dependencies, and no shell
 * (paths may contain spaces).
 */
import { spawn, spawnSync } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The root directory of the project. */
export const ROOT = resolve(fileURLToPath(import.meta.url), '../../..');

/** Prints a status line to standard error.
 * @param {string} line */
export function say(line) {
  process.stderr.write(`mete: ${line}\n`);
}

/** Runs a program on this terminal; resolves to its exit code. Forwards signals.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {{ env?: Record<string, string | undefined>, cwd?: string }} [options]
 * @returns {Promise<number>} */
export function run(command, args, options = {}) {
  return new Promise((done) => {
    const env = { ...process.env, ...options.env };
    const child = spawn(command, [...args], { cwd: options.cwd ?? ROOT, env, stdio: 'inherit' });
    /** @param {NodeJS.Signals} signal */
    const pass = (signal) => void child.kill(signal);
    process.on('SIGINT', pass).on('SIGTERM', pass);
    const end = (/** @type {number} */ code) => {
      process.off('SIGINT', pass).off('SIGTERM', pass);
      done(code);
    };
    child.once('error', (error) => {
      say(`failed to start ${command}: ${error.message}`);
      end(127);
    });
    child.once('exit', (code, signal) => end(code ?? (signal === null ? 1 : 130)));
  });
}

/** Runs a program and captures its output.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {{ env?: Record<string, string | undefined>, cwd?: string }} [options]
 * @returns {{ code: number, text: string }} `text` is stdout followed by stderr; code 127: failed to start */
export function capture(command, args, options = {}) {
  const env = { ...process.env, ...options.env };
  const result = spawnSync(command, [...args], {
    cwd: options.cwd ?? ROOT,
    env,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  });
  if (result.error) return { code: 127, text: result.error.message };
  return { code: result.status ?? 1, text: `${result.stdout}${result.stderr}` };
}

/** Like `capture`, but asynchronous.
 * @param {string} command
 * @param {readonly string[]} args
 * @returns {Promise<{ code: number, text: string }>} */
export function captureLater(command, args) {
  return new Promise((done) => {
    const child = spawn(command, [...args], { cwd: ROOT, stdio: ['ignore', 'pipe', 'pipe'] });
    /** @type {Record<'out' | 'err', Buffer[]>} */
    const pieces = { out: [], err: [] };
    child.stdout.on('data', (/** @type {Buffer} */ piece) => void pieces.out.push(piece));
    child.stderr.on('data', (/** @type {Buffer} */ piece) => void pieces.err.push(piece));
    child.once('error', (error) => done({ code: 127, text: error.message }));
    child.once('close', (code) => done({ code: code ?? 1, text: `${Buffer.concat([...pieces.out, ...pieces.err])}` }));
  });
}

/**
 * Node parses the file of NODE_EXTRA_CA_CERTS at every start, which can take 0.2 s, and tests start hundreds of
 * processes. After this call only those get it that have the environment `forRegistry()`.
 */
export function withholdExtraCertificates() {
  const file = process.env['NODE_EXTRA_CA_CERTS'];
  if (file === undefined) return;
  process.env['REGISTRY_CA_CERTS'] = file;
  delete process.env['NODE_EXTRA_CA_CERTS'];
}

export function forRegistry() {
  return { NODE_EXTRA_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] ?? process.env['REGISTRY_CA_CERTS'] };
}

/** The command to run npm: the npm that runs this process, if any.
 * @param {readonly string[]} args
 * @returns {[string, string[]]} command and arguments */
export function npmCommand(args) {
  const npm = process.env['npm_execpath'];
  if (npm?.endsWith('.js')) return [process.execPath, [npm, ...args]];
  return [process.platform === 'win32' ? 'npm.cmd' : 'npm', [...args]];
}

/** The first executable of `names`, or null. Names without a slash are searched in PATH.
 * @param {readonly string[]} names */
export function findProgram(names) {
  const suffixes = process.platform === 'win32' ? ['.exe', '.cmd', ''] : [''];
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  for (const name of names) {
    const bases = isAbsolute(name) ? [name] : folders.map((folder) => join(folder, name));
    const found = bases.flatMap((base) => suffixes.map((suffix) => base + suffix)).find(isProgram);
    if (found !== undefined) return found;
  }
  return null;
}

/** @param {string} path */
function isProgram(path) {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false; // missing or not executable
  }
}
