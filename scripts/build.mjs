/**
 * `npm run build [-- dist|addon] [--required]`: builds unconditionally. Exits with 1 if TypeScript has syntax errors
 * or, with --required, if the native engine cannot be built.
 */
import { buildDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { buildAddon } from './lib/native.mjs';
import { say } from './lib/process.mjs';

const wanted = process.argv.slice(2).filter((arg) => arg !== '--required');
const wants = (/** @type {string} */ part) => wanted.length === 0 || wanted.includes(part);
await ensureModules();
if (wants('addon')) {
  const reasons = buildAddon();
  say(reasons.length === 0 ? 'native engine built' : `native engine not available (${reasons.join('; ')})`);
  if (reasons.length > 0 && process.argv.includes('--required')) process.exit(1);
}
if (wants('dist')) {
  if (!(await buildDist())) process.exit(1);
  say('compiled TypeScript to dist');
}
