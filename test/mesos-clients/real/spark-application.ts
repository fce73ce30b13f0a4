/** Spark from PyPI, with the Java driver of `java/` first on its class path, and its applications. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { NOVEL, waitFor } from '../../e2e/ground.js';
import { countedBySystem } from '../../e2e/words.js';
import { type Context, type Ended, lastLines, runTool } from './client.js';
import { buildDrivers, DRIVERS } from './java-drivers.js';
import { installWithPip } from './python.js';

export const VERSION = '3.5.10';
const PROGRAM = fileURLToPath(new URL('spark/count_words.py', import.meta.url));

export const RUN_MS = 600_000;

/** Short jobs do not repay the optimizing compiler. */
const JVM = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC';

export interface Spark {
  readonly home: string;
  readonly python: string;
  readonly environment: Readonly<Record<string, string>>;
}

/** Uses the Spark in $SPARK_HOME if it is set. */
export async function install({ directory, ground }: Context): Promise<Spark> {
  await buildDrivers();
  let home = process.env['SPARK_HOME'] ?? '';
  let python = 'python3';
  if (home === '') {
    const place = join(directory, 'python');
    // With these tools its wheel builds; newer ones are not tested.
    await installWithPip(place, ['setuptools<80', 'wheel']);
    python = await installWithPip(place, ['--no-build-isolation', `pyspark==${VERSION}`]);
    const printed = await runTool(python, ['-c', 'import pyspark; print(pyspark.__path__[0])'], { limitMs: RUN_MS });
    home = printed.stdout.trim();
  }
  // Processes of the test are found by its directory in their environment.
  const own = { SPARK_HOME: home, SPARK_LOCAL_IP: '127.0.0.1', PYSPARK_PYTHON: python, TMPDIR: ground.directory };
  return { home, python, environment: { ...own, JAVA_TOOL_OPTIONS: JVM } };
}

/** Runs `spark-submit` to its end. */
export function submit(
  spark: Spark,
  master: string,
  settings: Readonly<Record<string, string>>,
  args: readonly string[],
): Promise<Ended> {
  const all = {
    'spark.driver.extraClassPath': DRIVERS,
    'spark.driver.host': '127.0.0.1',
    'spark.driver.memory': '512m',
    'spark.executor.cores': '1',
    'spark.executor.memory': '512m',
    'spark.executorEnv.JAVA_TOOL_OPTIONS': JVM,
    'spark.executorEnv.JAVA_HOME': process.env['JAVA_HOME'] ?? '',
    'spark.mesos.executor.home': spark.home,
    'spark.ui.enabled': 'false',
    ...settings,
  };
  const flags = Object.entries(all).flatMap(([name, value]) => ['--conf', `${name}=${value}`]);
  const options = { env: spark.environment, limitMs: RUN_MS };
  const program = join(spark.home, 'bin', 'spark-submit');
  return runTool(program, ['--master', `mesos://${master}`, ...flags, ...args], options);
}

/** A running count_words.py. */
export class Counting {
  private readonly directory: string;
  private failure: Error | undefined;
  readonly ended: Promise<Ended>;

  constructor(context: Context, name: string, start: (args: readonly string[]) => Promise<Ended>) {
    this.directory = join(context.directory, name);
    mkdirSync(this.directory);
    this.ended = start([PROGRAM, this.directory, NOVEL]);
    this.ended.then(
      (ended) => (this.failure = new Error(`Spark ended: ${lastLines(ended)}`)),
      (error: Error) => (this.failure = error),
    );
  }

  private async has(file: string): Promise<void> {
    const look = (): boolean => {
      if (existsSync(join(this.directory, file))) return true;
      if (this.failure !== undefined) throw this.failure;
      return false;
    };
    await waitFor(`${file} of Spark`, look, () => '', RUN_MS);
  }

  /** Counts all words while something happens, and compares the result. */
  async count(name: string, disturb: () => unknown = () => undefined): Promise<void> {
    writeFileSync(join(this.directory, `${name}.ask`), '');
    await this.has(`${name}.running`);
    await disturb();
    await this.has(`${name}.tsv`);
    assert.deepEqual(readFileSync(join(this.directory, `${name}.tsv`)), countedBySystem([NOVEL]));
  }

  async end(): Promise<void> {
    writeFileSync(join(this.directory, 'end'), '');
    const ended = await this.ended;
    assert.equal(ended.code, 0, lastLines(ended));
  }
}
