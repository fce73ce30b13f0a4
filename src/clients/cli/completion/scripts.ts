/** The completion scripts. They run `mete` from the PATH, or the program that printed them if `mete` is an alias. */
import { shellQuote } from '../../../base/shell-quote.js';

export const SHELLS = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof SHELLS)[number];

interface Program {
  readonly execPath: string;
  readonly args: readonly string[];
}

const SCRIPTS: Readonly<Record<Shell, (program: string) => string>> = {
  bash: (program) => `# bash completion for mete
_mete() {
  local line program=(mete)
  type -P mete > /dev/null || program=(${program})
  COMPREPLY=()
  while IFS= read -r line; do
    if [ "$line" = :files ]; then
      compopt -o default 2> /dev/null
    else
      COMPREPLY+=("$line")
    fi
  done < <("\${program[@]}" __complete bash "\${COMP_LINE:0:COMP_POINT}" "$COMP_WORDBREAKS" 2> /dev/null)
}
complete -F _mete mete`,
  zsh: (program) => `#compdef mete
_mete() {
  local line
  local -a program values lines
  program=(mete)
  (( $+commands[mete] )) || program=(${program})
  for line in "\${(@f)$($program __complete zsh "\${(j: :)words[1,CURRENT]}" 2> /dev/null)}"; do
    if [[ $line == :files ]]; then
      _files
      return
    fi
    [[ -n $line ]] || continue
    values+=("\${line%%$'\\t'*}")
    lines+=("\${line/$'\\t'/  }")
  done
  (( $#values )) && compadd -l -d lines -a values
}
if [[ \${funcstack[1]} == _mete ]]; then
  _mete "$@"
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _mete mete
fi`,
  fish: (program) => `# fish completion for mete
function __mete_complete
    set -l program mete
    command -q mete; or set program ${program}
    set -l candidates ($program __complete fish (commandline -cp | string join ' ') 2> /dev/null)
    if test "$candidates" = :files
        __fish_complete_path (commandline -ct)
    else
        printf '%s\\n' $candidates
    end
end
complete -c mete -f -a '(__mete_complete)'`,
};

export function scriptFor(shell: Shell, { execPath, args }: Program): string {
  return SCRIPTS[shell]([execPath, ...args].map(shellQuote).join(' '));
}
