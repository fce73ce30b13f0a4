/** `mete image pull|list|inspect|remove|prune`: works on the image store of this machine, with or without its agent. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { homeFolder } from '../../../base/own-user.js';
import type { Command } from 'commander';
import { AGENT_SETTINGS } from '../../../daemon/settings/agent-settings.js';
import { IMAGE_STORE_SETTINGS } from '../../../daemon/settings/image-settings.js';
import { type Config, optional } from '../../../platform/settings/setting.js';
import { readTextFile } from '../../../platform/settings/text-file.js';
import { PATH } from '../../../platform/settings/value-types.js';
import type { PullProgress } from '../../../containers/images/images.js';
import type { ManagedImageStore } from '../../../containers/images/store/image-store.js';
import { type CommandContext, ExitCode } from '../context.js';
import { createLiveDisplay } from '../live-display.js';
import { withOutput } from '../output-format.js';
import { openImages } from '../../../daemon/image-store.js';
import { defaultWorkDir } from '../../../daemon/work-dir.js';
import { configOf, withSettings } from '../settings-flags.js';
import { printTable } from '../table.js';

const SETTINGS = {
  workDir: optional(PATH, 'work directory of the agent', 'work_dir'),
  ...IMAGE_STORE_SETTINGS,
};

type Flags = Readonly<Record<string, unknown>> & { readonly json?: boolean };

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

/** The credentials that `docker login` stored, if no others are given. */
function withDockerLogin(config: Config<typeof SETTINGS>, { environment }: CommandContext): Config<typeof SETTINGS> {
  const path = join(environment['DOCKER_CONFIG'] ?? join(homeFolder(), '.docker'), 'config.json');
  if (config.dockerConfig !== undefined || !existsSync(path)) return config;
  return { ...config, dockerConfig: readTextFile(path, 'DOCKER_CONFIG') };
}

async function withStore<T>(
  flags: Flags,
  context: CommandContext,
  use: (store: ManagedImageStore) => Promise<T>,
): Promise<T> {
  const { json: _json, output: _output, ...settings } = flags;
  const config = withDockerLogin(configOf(SETTINGS, settings, context), context);
  const workDir = config.workDir ?? defaultWorkDir('agent', AGENT_SETTINGS.port.default, context.environment);
  const store = await openImages({ ...config, workDir });
  try {
    return await use(store);
  } finally {
    await store.close();
  }
}

/** Returns the exit code. */
async function pull(names: readonly string[], flags: Flags, context: CommandContext): Promise<number> {
  const cancel = new AbortController();
  const stop = (): void => cancel.abort();
  process.once('SIGINT', stop).once('SIGTERM', stop);
  const display = createLiveDisplay();
  try {
    await withStore(flags, context, async (store) => {
      for (const name of names) {
        const onProgress = ({ doneBytes, totalBytes }: PullProgress): void => {
          if (display.redraws) display.show([`${name}: ${megabytes(doneBytes)} of ${megabytes(totalBytes)}`]);
        };
        const { digest, foreignPlatform } = await store.prepare({ name, pull: 'always', onProgress }, cancel.signal);
        display.clear();
        if (foreignPlatform !== undefined) {
          context.err(`mete: warning: ${name} is built for ${foreignPlatform}, this machine has another processor`);
        }
        context.out(`${name} ${digest}`);
      }
    });
    return ExitCode.OK;
  } catch (error) {
    if (!cancel.signal.aborted) throw error;
    display.clear();
    context.err('mete: cancelled; the next pull continues where this one ended');
    return ExitCode.CANCELLED;
  } finally {
    display.close();
    process.removeListener('SIGINT', stop).removeListener('SIGTERM', stop);
  }
}

async function list(flags: Flags, context: CommandContext): Promise<void> {
  const images = await withStore(flags, context, (store) => store.list());
  const shown = images.map(({ name, digest, bytes, pulledMs, usedMs }) => ({
    name,
    digest,
    bytes,
    pulled: new Date(pulledMs).toISOString(),
    used: new Date(usedMs).toISOString(),
  }));
  if (flags.json === true) return context.out(JSON.stringify(shown, null, 2));
  const rows = shown.map(({ name, digest, bytes, used }) => {
    return [name, digest.slice(7, 19), megabytes(bytes), used.slice(0, 16).replace('T', ' ')];
  });
  context.out(printTable(['IMAGE', 'DIGEST', 'COMPRESSED', 'LAST USE (UTC)'], rows, context.terminal));
}

async function inspect(name: string, flags: Flags, context: CommandContext): Promise<void> {
  const { signal } = new AbortController();
  const image = await withStore(flags, context, (store) => store.prepare({ name, pull: 'never' }, signal));
  context.out(JSON.stringify(image, null, 2));
}

async function remove(names: readonly string[], flags: Flags, context: CommandContext): Promise<void> {
  await withStore(flags, context, async (store) => {
    for (const name of names) {
      await store.remove(name);
      context.out(`removed ${name}`);
    }
  });
}

async function prune(flags: Flags, context: CommandContext): Promise<void> {
  const removed = await withStore(flags, context, (store) => store.collect());
  for (const { name } of removed) context.out(`removed ${name}`);
  context.out(`${removed.length} images removed`);
}

export function addImageCommands(program: Command, context: CommandContext, done: (code: number) => void): void {
  const image = program.command('image').description('pull, list and remove the images of this machine');
  const command = (usage: string, description: string): Command =>
    withSettings(image.command(usage).description(description), SETTINGS);
  command('pull <name...>', 'download and unpack images, so that tasks start without waiting for a download').action(
    async (names: string[], flags: Flags) => done(await pull(names, flags, context)),
  );
  withOutput(command('list', 'list the images, most recently used first'), context).action((flags: Flags) =>
    list(flags, context),
  );
  command('inspect <name>', 'print the digest, layers and configuration of an image as JSON').action(
    (name: string, flags: Flags) => inspect(name, flags, context),
  );
  command('remove <name...>', 'remove images that no container uses').action((names: string[], flags: Flags) =>
    remove(names, flags, context),
  );
  command('prune', 'remove all images that were not used for 10 minutes').action((flags: Flags) =>
    prune(flags, context),
  );
}
