/** Every flag of every command works in the form that its help shows: `--flag VALUE`, with a space. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { commandLine } from '../../../src/clients/cli/command-line.js';
import type { CommandContext } from '../../../src/clients/cli/context.js';
import { type AddCommands, GROUPS } from '../../../src/clients/cli/program.js';

function programOf(add: AddCommands): Command {
  const program = new Command('mete').exitOverride();
  add(program, { environment: {}, terminal: {} } as CommandContext, () => undefined);
  return program;
}

function pathsOf(command: Command): string[][] {
  return command.commands.flatMap((inner) => [[], ...pathsOf(inner)].map((rest) => [inner.name(), ...rest]));
}

function commandAt(program: Command, path: readonly string[]): Command {
  return path.reduce((outer, name) => outer.commands.find((inner) => inner.name() === name)!, program);
}

/** The value that a flag has received, before it is validated, and the words that were left over. */
function parsed(add: AddCommands, path: readonly string[], words: readonly string[]): unknown[] {
  const program = programOf(add);
  const args = commandLine(program, () => programOf(add), [...path, ...words]);
  const command = commandAt(program, path);
  const event = `option:${command.options.find(({ long }) => long === words[0])!.name()}`;
  let received: unknown;
  const emitter = command as unknown as NodeJS.EventEmitter;
  emitter.removeAllListeners(event).on(event, (value: unknown) => void (received = value));
  const { operands, unknown } = command.parseOptions(args.slice(path.length));
  return [received, ...operands, ...unknown];
}

test('a flag takes the next word if its help shows a value', async () => {
  const seen = new Set<string>();
  for (const { load } of GROUPS) {
    const add = await load();
    const program = programOf(add);
    for (const path of pathsOf(program)) {
      for (const { long, flags, required, optional } of commandAt(program, path).options) {
        if (long === undefined || seen.has(flags) || (!required && !optional)) continue;
        seen.add(flags);
        const value = flags.endsWith('[true|false]') ? 'false' : '7-9';
        assert.deepEqual(parsed(add, path, [long, value]), [value], `mete ${path.join(' ')} ${flags}`);
      }
    }
  }
  assert.ok(seen.has('--task-users <[role:]first-last>'));
});
