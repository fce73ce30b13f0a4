/** What the checks of Slurm's clients share: their installation, a cluster, and jobs that end in four ways. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { waitFor } from '../../../e2e/ground.js';
import { type Context, type Ended, lastLines, runTool } from '../../../mesos-clients/real/client.js';
import { copyDependencies } from '../../../mesos-clients/real/java-drivers.js';
import { installWithPip } from '../../../mesos-clients/real/python.js';
import { type SlurmCluster, startForSlurm } from '../cluster.js';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const PAGE = fileURLToPath(new URL('../../../../docs/run/slurm.md', import.meta.url));
const LIMIT_MS = 400_000;

export const VERSIONS = {
  snakemake: '9.27.2',
  'snakemake-executor-plugin-slurm': '2.8.0',
  submitit: '1.5.4',
  'dask-jobqueue': '0.9.0',
  parsl: '2026.10.26',
  'psij-python': '0.9.11',
  'executorlib[cluster]': '1.11.0',
  toil: '9.6.0',
  'hydra-core': '1.3.8',
  'hydra-submitit-launcher': '1.2.0',
  qtoolkit: '0.1.7',
} as const;

/** No client looks for updates or reports its use. */
const OFFLINE = {
  NXF_OFFLINE: 'true',
  NXF_DISABLE_CHECK_LATEST: 'true',
  NXF_ANSI_LOG: 'false',
  PARSL_TRACKING: 'false',
  TOIL_HISTORY: 'false',
  PIP_DISABLE_PIP_VERSION_CHECK: '1',
};

let python: Promise<string> | undefined;

/** Installs all Python clients once. Returns the directory of their programs. */
export async function installPython({ directory }: Context): Promise<string> {
  const packages = Object.entries(VERSIONS).map(([name, version]) => `${name}==${version}`);
  python ??= installWithPip(join(dirname(directory), 'slurm-python'), ['--no-compile', ...packages]);
  return dirname(await python);
}

/** Returns the directory of the program `nextflow`. */
export async function installNextflow({ directory }: Context): Promise<string> {
  const classPath = await copyDependencies(join(HERE, 'pom.xml'), join(directory, 'lib'));
  const packages = ['lang', 'io', 'nio', 'net', 'util', 'util.concurrent.locks', 'util.concurrent.atomic'];
  const opened = [...packages.map((name) => `java.${name}`), 'java.nio.file.spi', 'sun.nio.ch', 'sun.nio.fs'];
  const flags = ['-XX:TieredStopAtLevel=1', ...opened.map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`)];
  const script = `#!/bin/sh\nexec java ${flags.join(' ')} -cp '${classPath}' nextflow.cli.Launcher "$@"\n`;
  mkdirSync(join(directory, 'bin'));
  writeFileSync(join(directory, 'bin', 'nextflow'), script, { mode: 0o755 });
  return join(directory, 'bin');
}

/** A directory with the files of this folder, in which command lines run with a cluster. */
export class Workplace {
  readonly cwd: string;

  /** `programs`: a directory for PATH. */
  constructor(
    readonly cluster: SlurmCluster,
    private readonly programs: string,
  ) {
    this.cwd = mkdtempSync(join(cluster.ground.directory, 'work-'));
    cpSync(HERE, this.cwd, { recursive: true });
  }

  static async open({ ground }: Context, programs: string, masterFlags: readonly string[] = []): Promise<Workplace> {
    return new Workplace(await startForSlurm(ground, masterFlags), programs);
  }

  run(line: string): Promise<Ended> {
    const PATH = `${this.programs}:${this.cluster.env['PATH']}`;
    // Without cached bytecode, each start of a client takes many seconds.
    const env = { ...this.cluster.env, ...OFFLINE, PATH, PYTHONDONTWRITEBYTECODE: '' };
    return runTool('bash', ['-ec', line], { cwd: this.cwd, env, limitMs: LIMIT_MS });
  }

  /** Returns standard output without its last line end. */
  async succeed(line: string): Promise<string> {
    const ended = await this.run(line);
    assert.equal(ended.code, 0, lastLines(ended));
    return ended.stdout.trimEnd();
  }

  /** Checks that the client has asked for several cpus, memory and a time limit. The default memory would be 4000M. */
  async checkSize(): Promise<void> {
    const sizes = await this.succeed('sacct -XnP -o AllocCPUS,ReqMem,Timelimit');
    assert.match(sizes, /^2\|(?!4000M)\d+[MG]\w?\|[\d:]+$/m);
  }

  /** Runs the example of docs/run/slurm.md whose first line is `# NAME`, after it has saved it under that name. */
  runExample(name: string, line: string): Promise<string> {
    const blocks = readFileSync(PAGE, 'utf8').split(/^```\w*\n/m);
    const example = blocks.find((block) => new RegExp(`^(?:#!.*\\n)?(?:#|//) ${name}\\b`).test(block));
    assert.ok(example !== undefined, `the page has no example ${name}`);
    writeFileSync(join(this.cwd, name), example);
    return this.succeed(line);
  }

  /**
   * Runs a client that submits job.sh in its four ways. The master is killed while all four run. `cancels`: the client
   * does not cancel its job by itself. Returns the end of the client, and the states of the jobs in sacct.
   */
  async runEnds(line: string, cancels: boolean): Promise<{ ended: Ended; states: string }> {
    const files = ['succeed', 'fail', 'timeout', 'cancel'].map((kind) => join(this.cwd, `${kind}.id`));
    let early: Ended | undefined;
    const client = this.run(line).then((ended) => (early = ended));
    client.catch(() => undefined);
    await waitFor('four jobs', () => early !== undefined || files.every((file) => existsSync(file)));
    if (early !== undefined) assert.fail(`the client has ended: ${lastLines(early)}`);
    await this.cluster.restartMaster();
    writeFileSync(join(this.cwd, 'go'), '');
    if (cancels) await this.succeed('scancel $(cat cancel.id)');
    const ended = await client;
    await waitFor('all jobs to end', async () => (await this.succeed('squeue --noheader')) === '');
    await this.checkSize();
    const query = `for id in $(cat ${files.join(' ')}); do sacct -XnP -o State -j $id; done | xargs`;
    return { ended, states: await this.succeed(query) };
  }
}
