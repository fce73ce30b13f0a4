/** Runs the command line of an installed package, in a directory that is outside the checkout. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Ended, type Ground, openGround, type Running, type SpawnOptions, waitFor } from '../e2e/ground.js';
import type { Project } from './project.js';

/** Its methods take the arguments of `mete` as one line; single quotes keep spaces. */
export class InstalledProgram {
  /** All lines so far. */
  readonly lines: string[] = [];
  readonly ground: Ground;
  /** Variables of all commands. */
  readonly env: Record<string, string> = {};
  private readonly options: SpawnOptions;

  private constructor(ground: Ground, project: Project) {
    this.ground = ground;
    this.options = { program: join(project.folder, 'node_modules/.bin/mete'), env: this.env };
  }

  static async open(project: Project, t: TestContext): Promise<InstalledProgram> {
    const ground = await openGround();
    t.after(() => ground.close());
    return new InstalledProgram(ground, project);
  }

  run(line: string): Promise<Ended> {
    return this.ground.run(this.argumentsOf(line), this.options);
  }

  /** The exit code must be 0. Returns standard output. */
  succeed(line: string): Promise<string> {
    return this.ground.succeed(this.argumentsOf(line), this.options);
  }

  /** Starts a server, and waits until it prints its address. */
  async serve(line: string): Promise<Running & { readonly address: string }> {
    const running = this.ground.start(this.argumentsOf(line), this.options);
    const [address] = await waitFor(
      `the address of mete ${line}`,
      () => /127\.0\.0\.1:\d+/.exec(running.output.stdout),
      () => running.output,
    );
    return { ...running, address };
  }

  /** Starts a master and an agent, which the following commands use. Returns the master. */
  async deploy(): Promise<Running> {
    const local = '--ip 127.0.0.1 --port 0';
    const master = await this.serve(`master ${local} --work-dir master --journal master.journal`);
    this.env['METE_MASTER'] = master.address;

    await this.serve(
      `agent ${local} --master ${master.address} --work-dir agent --resources cpus:8;mem:4096;disk:1000`,
    );
    await waitFor('the agent to register', async () => /\bactive\b/.test(await this.succeed('agents')));
    return master;
  }

  read(name: string): string {
    return readFileSync(join(this.ground.directory, name), 'utf8');
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.ground.directory, name), text);
  }

  private argumentsOf(line: string): string[] {
    this.lines.push(line);
    return [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
  }
}
