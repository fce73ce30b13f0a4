/**
 * `mete start`: starts a master and agents on this machine and runs two frameworks that compete for offers: one
 * computes π, the other counts the words of a novel. It prints their results and keeps the cluster running.
 */
import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { counted } from '../../../base/counted.js';
import type { Fields } from '../../../base/fields.js';
import { DEFAULT_MASTER } from '../../../base/mesos-defaults.js';
import { loadConfig } from '../../../daemon/settings/config.js';
import { RUN_SETTINGS } from '../../../daemon/settings/run-settings.js';
import type { UpConfiguration } from '../../../daemon/settings/up-settings.js';
import type { ModuleOutcome } from '../../../framework/modules/shell/module-outcome.js';
import { runModule } from '../../../framework/modules/shell/run-module.js';
import { NOVEL_NAME, readNovel } from '../../../platform/system/novel.js';
import { createModuleProgress } from './progress.js';
import { cancellable } from '../interrupts.js';
import { moduleOptions, type ModuleRequest, report } from './run-module.js';
import { untilStopped, urlOf } from '../../../daemon/lifecycle.js';
import { ExitCode, type CommandContext } from '../context.js';
import { startCluster, upConfigOf } from '../daemons/up.js';

const COPIES = 50;

/** The two frameworks. Writes the input of the word count to a folder. */
function modulesIn(folder: string): readonly ModuleRequest[] {
  const novel = join(folder, NOVEL_NAME);
  writeFileSync(novel, readNovel());

  return [
    { module: 'pi', options: { tasks: 20, points: 2_000_000 }, inputs: undefined, copies: undefined, out: undefined },
    { module: 'wordcount', options: { top: 10 }, inputs: [novel], copies: COPIES, out: undefined },
  ];
}

async function runModules(
  modules: readonly ModuleRequest[],
  master: string,
  { tlsCert, tlsKey, tlsCa, tlsVerify, tlsCurves }: UpConfiguration,
  signal: AbortSignal,
  context: CommandContext,
): Promise<ModuleOutcome[]> {
  const config = loadConfig(RUN_SETTINGS, { tlsCert, tlsKey, tlsCa, tlsVerify, tlsCurves }, {}, undefined);
  const progress = createModuleProgress(
    modules.map(({ module }) => module),
    context,
  );
  try {
    return await Promise.all(
      modules.map((request) =>
        runModule({
          ...moduleOptions(request, config, [master], { environment: {} }, (text) => progress.say(`mete: ${text}`)),
          signal,
          onProgress: (state) => progress.update(request.module, state),
        }),
      ),
    );
  } finally {
    progress.close();
  }
}

export async function startDemonstration(flags: Fields, context: CommandContext): Promise<number> {
  const { once, ...settings } = flags;
  const config = upConfigOf(settings, context);
  const { out } = context;
  const cluster = await cancellable(({ signal }) => startCluster(config, context, signal));
  const stop = new AbortController();
  const stopped = untilStopped().then((why) => {
    stop.abort();
    return why;
  });
  const isSecure = config.tlsCert !== undefined;
  const url = urlOf({ address: cluster.master, isSecure });
  try {
    out(`Started a master at ${url} and ${counted(config.agents, 'agent')}.`);
    out(`Running two frameworks: π from 20 × 2,000,000 random points, and a word count of ${COPIES} novels.\n`);
    const modules = modulesIn(cluster.workDir);
    const outcomes = await runModules(modules, isSecure ? url : cluster.master, config, stop.signal, context);
    let worst: number = ExitCode.OK;
    outcomes.forEach((outcome, i) => {
      worst = Math.max(worst, report(modules[i]!.module, outcome, context));
      out('');
    });
    if (once === true || worst !== ExitCode.OK) return worst;
    out(`The cluster keeps running at ${url} until Ctrl-C (logs and sandboxes: ${cluster.workDir}).`);
    out('Try in another terminal:');
    const program = `node ${relative(process.cwd(), context.self.args.at(-1) ?? 'mete')}`;
    const clear = cluster.master === DEFAULT_MASTER ? '' : ` --master ${cluster.master}`;
    const master = isSecure ? ` --master ${url} --tls-ca ${config.tlsCa ?? 'FILE'}` : clear;
    for (const command of ['agents', 'run pi', 'frameworks --watch']) out(`  ${program} ${command}${master}`);
    out(`stopping: ${await Promise.race([stopped, cluster.broken])}`);
    return ExitCode.OK;
  } finally {
    await cluster.close();
  }
}
