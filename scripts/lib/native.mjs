/**
 * Builds the addon with the C++ engine, if its inputs have changed. A failure is not an error: the reasons are stored
 * in build/addon.json, and the loader prints them when it falls back to the TypeScript engine. cmake-js builds into
 * build/ without downloads (headers come from node-api-headers). On machines without CMake, node-gyp builds into
 * build-gyp/, because each tool deletes the files of the other. The native command launcher is built as well; without
 * it, Node starts commands.
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { ROOT, capture, captureLater, findProgram, say } from './process.mjs';
import { hashOf, readJson, writeJson } from './stamp.mjs';

const SOURCES = ['native/core', 'native/binding', 'native/launcher', 'native/sources.txt'];
export const INPUTS = [...SOURCES, 'CMakeLists.txt', 'binding.gyp'];
const STAMP = 'build/addon.json';
const LOG = 'build/addon.log';
export const CMAKE_JS = 'node_modules/cmake-js/bin/cmake-js';
const CMAKE_OUTPUT = 'build/Release/mete_engine.node';
const GYP_OUTPUT = 'build-gyp/build/Release/mete_engine.node';

/** @typedef {{ output: string } | { reasons: string[] }} Built */

/** Paths of the build tools; null if missing. On Windows cmake-js and node-gyp find them. */
export function toolchain() {
  const named = process.env['CXX']?.split(/\s+/)[0];
  const compilers = named ? [named] : ['c++', 'g++', 'clang++'];
  const compiler = process.platform === 'win32' ? 'Visual Studio' : findProgram(compilers);
  const maker = process.platform === 'win32' ? 'MSBuild' : findProgram(['ninja', 'make', 'gmake']);
  return { compilers, compiler, maker, cmake: findProgram(['cmake']) };
}

/** @param {{ version: string }} manifest */
function inputHash(manifest) {
  const tools = toolchain();
  const words = [manifest.version, process.platform, process.arch, String(tools.compiler), String(tools.cmake)];
  return hashOf(INPUTS, [...words, String(tools.maker)]);
}

/** The first error in a build log. @param {string} text @returns {string} */
export function gist(text) {
  const lines = text.split('\n').map((line) => line.trim());
  const found = lines.find((line) => /\berror\b|fatal|not found|not find|ERR!/i.test(line)) ?? lines.find(Boolean);
  return (found ?? 'no output').slice(0, 200);
}

/** Loads an addon in a separate process, because a broken one may crash it.
 * @param {string} path relative to the project
 * @returns {string | null} the reason of a failure; null if it loads */
export function loadFailure(path) {
  if (!existsSync(join(ROOT, path))) return `${path} does not exist`;
  const script = 'process.stdout.write(String(require(process.argv[1]).version))';
  const { code, text } = capture(process.execPath, ['-e', script, join(ROOT, path)]);
  if (code !== 0) return `${path} does not load: ${gist(text)}`;
  const { version } = readJson('package.json');
  return text === version ? null : `${path} has version ${text} instead of ${version}`;
}

/** Deletes the build directory if the project was moved or copied: CMake cannot reuse it. */
function forgetForeignBuild() {
  const cache = join(ROOT, 'build/CMakeCache.txt');
  if (!existsSync(cache)) return;
  const home = /^CMAKE_HOME_DIRECTORY:INTERNAL=(.*)$/m.exec(readFileSync(cache, 'utf8'))?.[1];
  if (home !== undefined && resolve(home) !== resolve(ROOT)) rmSync(join(ROOT, 'build'), { recursive: true });
}

/** @returns {Built} */
export function buildWithCmake() {
  const { cmake, compiler, compilers, maker } = toolchain();
  if (compiler === null) return { reasons: [`no C++ compiler in PATH (looked for ${compilers.join(', ')})`] };
  if (cmake === null) return { reasons: ['no cmake in PATH'] };
  if (maker === null) return { reasons: ['neither ninja nor make in PATH'] };
  if (!existsSync(join(ROOT, CMAKE_JS))) return { reasons: ['cmake-js is not installed'] };
  forgetForeignBuild();
  const { code, text } = capture(process.execPath, [CMAKE_JS, 'compile']);
  mkdirSync(join(ROOT, 'build'), { recursive: true });
  writeFileSync(join(ROOT, LOG), text);
  if (code !== 0) return { reasons: [`cmake-js failed: ${gist(text)} (see ${LOG})`] };
  return { output: CMAKE_OUTPUT };
}

/** Creates a directory for node-gyp that contains only the inputs of the addon. */
export function gypFolder() {
  const folder = join(ROOT, 'build-gyp');
  mkdirSync(folder, { recursive: true });
  for (const name of ['binding.gyp', 'package.json']) copyFileSync(join(ROOT, name), join(folder, name));
  rmSync(join(folder, 'native'), { recursive: true, force: true });
  symlinkSync(join(ROOT, 'native'), join(folder, 'native'), 'junction');
  return folder;
}

/** The node-gyp of npm; run through npm, it uses npm's settings (nodedir, proxy).
 * @returns {string | null} */
export function nodeGyp() {
  const npm = process.env['npm_execpath'];
  const candidates = [
    process.env['npm_config_node_gyp'],
    npm && join(dirname(npm), '../node_modules/node-gyp/bin/node-gyp.js'),
  ];
  return candidates.find((path) => path && existsSync(path)) ?? null;
}

/** @returns {Built} */
export function buildWithGyp() {
  const { compiler, compilers } = toolchain();
  if (compiler === null) return { reasons: [`no C++ compiler in PATH (looked for ${compilers.join(', ')})`] };
  const script = nodeGyp();
  if (script === null) return { reasons: ['node-gyp not found (run this through npm)'] };
  const folder = gypFolder();
  const { code, text } = capture(process.execPath, [script, 'rebuild'], { cwd: folder });
  writeFileSync(join(folder, 'addon.log'), text);
  if (code !== 0) return { reasons: [`node-gyp failed: ${gist(text)} (see build-gyp/addon.log)`] };
  return { output: GYP_OUTPUT };
}

/** Builds with cmake-js or, if CMake or cmake-js is missing, with node-gyp. Loads the addon and stores the result.
 * @returns {string[]} reasons why there is no addon; empty if there is one */
export function buildAddon() {
  const hash = inputHash(readJson('package.json'));
  const withCmake = toolchain().cmake !== null && existsSync(join(ROOT, CMAKE_JS));
  const built = withCmake ? buildWithCmake() : buildWithGyp();
  const reasons = 'reasons' in built ? built.reasons : [loadFailure(built.output)].filter((why) => why !== null);
  writeJson(STAMP, { hash, reasons });
  return reasons;
}

/** Compiles the addon in a separate directory with warnings as errors.
 * @returns {Promise<{ code: number, text: string }>} code 0 also without a compiler, with a notice */
export async function compileWithoutWarnings() {
  const { cmake, compiler, maker } = toolchain();
  if (cmake === null || compiler === null || maker === null) {
    say('C++ warnings SKIPPED: no cmake or no compiler in PATH');
    return { code: 0, text: '' };
  }
  return captureLater(process.execPath, [CMAKE_JS, 'compile', '-O', 'build-check', '--CDMETE_WERROR=ON']);
}

/** Whether a prebuilt addon of this version exists and loads. */
export function prebuiltLoads() {
  const folder = `prebuilds/${process.platform}-${process.arch}`;
  const names = existsSync(join(ROOT, folder)) ? readdirSync(join(ROOT, folder)) : [];
  return names.some((name) => name.endsWith('.node') && loadFailure(`${folder}/${name}`) === null);
}

/** Builds the addon if its inputs or the build tools have changed since the last attempt.
 * @param {{ quiet?: boolean }} [options] quiet: do not print why it is missing
 * @returns {boolean} whether the addon is available */
export function ensureAddon({ quiet = false } = {}) {
  const stamp = readJson(STAMP);
  const current = stamp?.hash === inputHash(readJson('package.json'));
  const present = [CMAKE_OUTPUT, GYP_OUTPUT].some((path) => existsSync(join(ROOT, path)));
  /** @type {string[]} */
  let reasons = stamp?.reasons ?? [];
  if (!current || (reasons.length === 0 && !present)) {
    say(`${stamp === null ? 'native engine is missing' : 'C++ sources or tools changed'}: building it`);
    reasons = buildAddon();
  }
  if (reasons.length > 0 && !quiet) {
    say(`native engine not available (${reasons.join('; ')}); using the TypeScript engine`);
  }
  return reasons.length === 0;
}
