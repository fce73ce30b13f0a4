/**
 * Writes a scenario while running it: each command is tried on the simulated cluster immediately, so that later
 * commands can refer to simulated objects (offers have other numbers there). Failing commands are omitted and reported.
 */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import { Scenario } from '../scenarios/scenario.js';
import { type Block, parseCommand, printScript } from '../scenarios/script-parse.js';
import { runCommand } from '../scenarios/script.js';

/** Timeout for the simulated cluster to reach the recorded state; agents register within a second. */
const TIMEOUT_MS = 2000;
const POLL_INTERVAL_MS = 20;

/** A duration in script syntax: `5s`, `1250ms`. */
export function timeText(ms: number): string {
  const whole = Math.max(0, Math.round(ms));
  return whole > 0 && whole % 1000 === 0 ? `${whole / 1000}s` : `${whole}ms`;
}

export class ScriptWriter {
  readonly scenario: Scenario;
  /** Omitted commands by reason, with their count. */
  readonly skipped = new Map<string, number>();
  private readonly blocks: Block[] = [];
  private readonly outputs: string[][] = [];
  private lines: string[] = [];
  private dueMs = 0;
  /** Number of commands so far. */
  commands = 0;

  constructor(engine: EngineFactory, head: readonly string[]) {
    this.scenario = new Scenario({ engine });
    this.lines.push(...head.map((line) => `# ${line}`));
  }

  get nowMs(): number {
    const { world } = this.scenario;
    return world.nowMs - world.startMs;
  }

  /** Sets the time of the following commands; they may run later if the simulated cluster is behind. */
  at(dueMs: number): void {
    this.dueMs = dueMs;
  }

  /** Adds a command if it succeeds on the simulated cluster. */
  add(line: string): boolean {
    this.advanceToDue();
    return this.run(line);
  }

  private run(line: string): boolean {
    const failure = runCommand(this.scenario, parseCommand(line, 0));
    this.commands++;
    if (failure === null) this.lines.push(line);
    else this.skip(failure.replace(/;.*/, ''));
    return failure === null;
  }

  skip(what: string): void {
    this.skipped.set(what, (this.skipped.get(what) ?? 0) + 1);
  }

  /** Advances virtual time to the next command; previous commands and their output become a block. */
  private advanceToDue(): void {
    const ms = Math.round(this.dueMs - this.nowMs);
    if (ms <= 0) return;
    this.run(`advance ${timeText(ms)}`);
    this.endBlock();
  }

  /** Advances virtual time until the condition holds; false after a timeout. */
  waitFor(condition: () => boolean): boolean {
    this.advanceToDue();
    if (condition()) return true;
    const startMs = this.nowMs;
    while (!condition() && this.nowMs - startMs < TIMEOUT_MS) this.scenario.advance(POLL_INTERVAL_MS);
    this.lines.push(`advance ${timeText(this.nowMs - startMs)}`);
    this.endBlock();
    return condition();
  }

  /** The complete text, with outputs. */
  finish(): string {
    this.run('advance 2s');
    this.run('show frameworks tasks');
    this.endBlock();
    return printScript(this.blocks, this.outputs);
  }

  private endBlock(): void {
    const source = this.lines;
    this.lines = [];
    const commands = source.filter((line) => !line.startsWith('#')).map((line) => parseCommand(line, 0));
    this.blocks.push({ source, commands, output: [] });
    this.outputs.push(this.scenario.takeOutput());
  }
}
