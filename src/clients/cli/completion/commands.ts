/** `mete completion SHELL` prints a script; the script runs `mete __complete` (answer.ts). */
import { Argument, type Command } from 'commander';
import type { CommandContext } from '../context.js';
import { SHELLS, type Shell } from './scripts.js';

export function addCompletionCommands(program: Command, context: CommandContext): void {
  program
    .command('completion')
    .summary('print a shell completion script')
    .description('print a shell completion script for commands, flags, and the ids and names of a cluster')
    .addArgument(new Argument('<bash|zsh|fish>', 'the shell').choices(SHELLS))
    .addHelpText('after', () => `\n${HELP}`)
    .action(async (shell: Shell) => {
      context.out((await import('./scripts.js')).scriptFor(shell, context.self));
    });
}

const HELP = `To load it in every new shell, add to its startup file:
  ~/.bashrc                   source <(mete completion bash)
  ~/.zshrc                    source <(mete completion zsh)
  ~/.config/fish/config.fish  mete completion fish | source`;
