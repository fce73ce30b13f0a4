/** A subject with a load generator of its own (serve-subject.ts), so that contenders share no heap and no file limit. */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from '../../src/base/package-folder.js';
import { GENERATOR_FLAGS, withoutSettings } from '../../src/clients/cli/load/surroundings.js';
import { type ChildDaemon, lastLine, startChild, stopChild } from '../../src/daemon/child-process.js';
import type { Observed } from './points.js';
import type { Slice } from './slice.js';
import type { SubjectPlan } from './subject.js';

const PROGRAM = 'dist/bench/curves/serve-subject.js';

export class RemoteSubject {
  private readonly generator: ChildDaemon;
  private readonly exited: Promise<null>;

  constructor(
    private readonly plan: SubjectPlan,
    private readonly signal: AbortSignal,
  ) {
    const self = { execPath: process.execPath, args: [...GENERATOR_FLAGS, join(packageFolder(), PROGRAM)] };
    const environment = { ...withoutSettings(process.env), XDG_CONFIG_HOME: plan.directory };
    this.generator = startChild('generator', [JSON.stringify(plan)], plan.directory, self, environment);
    this.exited = new Promise((resolve) => this.generator.child.once('exit', () => resolve(null)));
  }

  /** The first slice starts the servers. */
  async play(slice: Slice): Promise<Observed> {
    const { child, log } = this.generator;
    child.send(slice, () => undefined);

    const reply = await Promise.race([once(child, 'message', { signal: this.signal }), this.exited]);
    if (reply === null) throw new Error(`${this.plan.contender}: ${lastLine(log) || 'the load generator has exited'}`);
    return reply[0] as Observed;
  }

  /** Stops the servers, and removes their directory. */
  async close(): Promise<void> {
    await stopChild(this.generator);
    rmSync(this.plan.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
