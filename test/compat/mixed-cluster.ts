/** A cluster whose processes are replaced one by one with another version. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { endOf, type Ground, NOVEL, type Running, waitFor } from '../e2e/ground.js';
import { addressOf, askDirectly, type MasterProcess } from '../e2e/masters.js';
import type { StateView } from '../e2e/cluster.js';
import { countedBySystem } from '../e2e/words.js';

const HELD_TASKS = fileURLToPath(new URL('held-tasks.mjs', import.meta.url));
const COMMON = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'info', '--zk-session-timeout', '10secs'];

export class MixedCluster {
  private masters: MasterProcess[] = [];
  private agent: Running | null = null;
  private readonly agentDirectory: string;
  private readonly taskDirectory: string;
  private driver: Running | null = null;

  /** `url` is that of the leader election. */
  constructor(
    private readonly ground: Ground,
    private readonly url: string,
  ) {
    this.agentDirectory = mkdtempSync(join(ground.directory, 'agent-'));
    this.taskDirectory = mkdtempSync(join(ground.directory, 'tasks-'));
  }

  async addMaster(program: string): Promise<void> {
    const args = ['master', ...COMMON, '--zk', this.url, '--engine', 'typescript'];
    const running = this.ground.start(args, { program });
    this.masters.push({ running, address: await addressOf(running) });
  }

  /** Stops the leader or a standby after starting a replacement. */
  async replaceMaster(which: 'leader' | 'standby', program: string): Promise<void> {
    const leader = await this.leader();
    const old = this.masters.find((master) => (master === leader) === (which === 'leader'))!;
    await this.addMaster(program);
    this.masters = this.masters.filter((master) => master !== old);
    old.running.child.kill('SIGTERM');
    await endOf(old.running, 'a master');
    await this.isWhole();
  }

  /** Starts the agent, or restarts it with another program; its executors keep running. */
  async startAgent(program: string): Promise<void> {
    if (this.agent !== null) {
      this.agent.child.kill('SIGKILL');
      await endOf(this.agent, 'the agent');
    }
    const own = ['--master', this.url, '--work-dir', this.agentDirectory, '--resources', 'cpus:3;mem:2048;disk:100'];
    const timeouts = ['--registration-backoff-factor', '50ms', '--executor-reregistration-timeout', '15secs'];
    this.agent = this.ground.start(['agent', ...COMMON, ...own, ...timeouts], { program });
    await addressOf(this.agent);
    await this.isWhole();
  }

  /** Waits for the leading master. */
  leader(): Promise<MasterProcess> {
    return waitFor(
      'a master to lead',
      async () => {
        for (const master of this.masters) if ((await askDirectly(master, '/state-summary')) !== null) return master;
        return null;
      },
      () => this.logs(),
    );
  }

  /** Waits until the agent is registered with the leader. */
  private async isWhole(): Promise<void> {
    const look = async (): Promise<boolean> => {
      const state = await askDirectly<StateView>(await this.leader(), '/state');
      return this.agent === null || state?.activated_slaves === 1;
    };
    await waitFor('the agent to be active', look, () => this.logs());
  }

  /** The latest log lines of the processes. */
  logs(): unknown {
    const all = [...this.masters.map(({ running }) => running), this.agent, this.driver];
    return all.map((running) => running?.output.stderr.split('\n').slice(-12));
  }

  /** Starts the framework of the tasks, on the driver of a program. */
  async startDriver(program: string): Promise<void> {
    const library = join(dirname(program), '..', 'index.js');
    const args = [library, this.url, this.taskDirectory, userInfo().username];
    this.driver = this.ground.start(args, { program: HELD_TASKS });
    await this.hasPrinted(/^started$/m);
  }

  private async hasPrinted(line: RegExp): Promise<void> {
    await waitFor(
      `the driver to print ${line}`,
      () => line.test(this.driver!.output.stdout),
      () => [this.driver!.output, this.logs()],
    );
  }

  /** Launches a task, which runs until `finish`. */
  async launch(name: string): Promise<void> {
    writeFileSync(join(this.taskDirectory, `launch-${name}`), '');
    await this.hasPrinted(new RegExp(`^${name} TASK_RUNNING`, 'm'));
  }

  /** Ends tasks and their framework; each task was started once and never lost. */
  async finish(names: readonly string[]): Promise<void> {
    for (const name of names) writeFileSync(join(this.taskDirectory, `end-${name}`), '');
    for (const name of names) await this.hasPrinted(new RegExp(`^${name} TASK_FINISHED`, 'm'));
    writeFileSync(join(this.taskDirectory, 'stop'), '');
    const { stdout } = await endOf(this.driver!, 'the driver');
    for (const name of names) {
      const states = stdout
        .split('\n')
        .filter((line) => line.startsWith(`${name} `))
        .map((line) => line.split(' ')[1]);
      const seen = [...new Set(states)].filter((state) => state !== 'TASK_STARTING');
      assert.deepEqual(seen, ['TASK_RUNNING', 'TASK_FINISHED'], stdout);
      assert.equal(readFileSync(join(this.taskDirectory, `log-${name}`), 'utf8'), 'started\n');
    }
  }

  /** Runs a job with a program's command on the current cluster and checks its result. */
  async countWords(program: string): Promise<void> {
    const out = join(mkdtempSync(join(this.ground.directory, 'out-')), 'counts');
    const args = ['run', 'wordcount', '--input', NOVEL, '--out', out, '--master', this.url];
    const { code, stdout, stderr } = await this.ground.run([...args, '--zk-session-timeout', '10secs'], { program });
    assert.equal(code, 0, `${program}: ${stdout}\n${stderr}\n${JSON.stringify(this.logs())}`);
    assert.deepEqual(readFileSync(out), countedBySystem([NOVEL], 1));
  }
}
