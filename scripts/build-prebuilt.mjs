/** `npm run build:prebuilt`: builds the addon and the launcher for this platform into prebuilds/, for the package. */
import { copyFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { ensureModules } from './lib/modules.mjs';
import { gypFolder, prebuiltLoads } from './lib/native.mjs';
import { ROOT, run, say } from './lib/process.mjs';

await ensureModules();
const options = ['--napi', '--strip', '--name', 'mete_engine', '--out', ROOT, '--cwd', gypFolder()];
const code = await run(process.execPath, ['node_modules/prebuildify/bin.js', ...options]);
if (code !== 0) process.exit(code);
const folder = `prebuilds/${process.platform}-${process.arch}`;
// The launcher is built with the addon on platforms that support it.
const launcher = join(ROOT, 'build-gyp/build/Release/mete_launcher');
if (existsSync(launcher)) copyFileSync(launcher, join(ROOT, folder, 'mete_launcher'));
say(prebuiltLoads() ? `${folder} built and loaded` : `the addon in ${folder} does not load`);
process.exit(prebuiltLoads() ? 0 : 1);
