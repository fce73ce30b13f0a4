/** Generates docs/reference/configuration.md from the tables of settings. */
import { AGENT_SETTINGS } from '../../../src/daemon/settings/agent-settings.js';
import { EXECUTE_SETTINGS } from '../../../src/daemon/settings/execute-settings.js';
import { LOAD_SETTINGS, SIMULATED_LOAD_SETTINGS } from '../../../src/daemon/settings/load-settings.js';
import { MASTER_SETTINGS } from '../../../src/daemon/settings/master-settings.js';
import { RUN_SETTINGS } from '../../../src/daemon/settings/run-settings.js';
import { flagOf, publicName, type Setting, type Settings, variableOf } from '../../../src/platform/settings/setting.js';
import { UP_SETTINGS } from '../../../src/daemon/settings/up-settings.js';

const TABLES: readonly (readonly [command: string, settings: Settings])[] = [
  ['mete master', MASTER_SETTINGS],
  ['mete agent', AGENT_SETTINGS],
  ['mete run', RUN_SETTINGS],
  ['mete execute', EXECUTE_SETTINGS],
  ['mete up', UP_SETTINGS],
  ['mete load', LOAD_SETTINGS],
  ['mete sim load', SIMULATED_LOAD_SETTINGS],
];

const INTRODUCTION = `# Configuration

<!-- Made by scripts/configuration.mjs from src/daemon/settings; do not edit. -->

Flags override environment variables, which override the JSON file given with \`--config\`, which overrides defaults.
These are equivalent: \`{"agent_ping_timeout": "15secs"}\` in the file, \`METE_AGENT_PING_TIMEOUT=15secs\`, and
\`--agent-ping-timeout 15secs\`. Flags marked M exist in Mesos, whose spellings also work:
\`--agent_ping_timeout=15secs\`, \`MESOS_AGENT_PING_TIMEOUT\`. Unknown flags, and unknown names in the file, are errors.

Durations have a unit: \`500ms\`, \`15s\`, \`10m\`, \`1.5h\`, \`1h30m\`, or those of Mesos (\`ns\`, \`us\`, \`ms\`,
\`secs\`, \`mins\`, \`hrs\`, \`days\`, \`weeks\`). A number without a unit is refused, except 0.
Sizes have the units \`B\`, \`KB\`, \`MB\`, \`GB\` and \`TB\` in powers of 1024; plain numbers are bytes. If
the format of a value includes \`file://path\`, it can be read from a file. Boolean flags are disabled by \`--no-\`, as
in \`--no-switch-user\`.

Files must be in UTF-8, with or without a byte order mark, with any line ends.
`;

function cell(text: string): string {
  return text.replaceAll('|', '\\|');
}

function row(name: string, entry: Setting<unknown>): string {
  const known = publicName(name, entry);
  const form = entry.form === '' ? '' : ` ${entry.form}`;
  const fallback = entry.print(entry.default);
  const cells = [
    `\`${flagOf(known)}${cell(form)}\``,
    fallback === '' ? '' : `\`${cell(fallback)}\``,
    entry.mesos === undefined ? '' : 'M',
    cell(entry.doc),
    `\`${variableOf(known)}\``,
  ];
  return `| ${cells.join(' | ')} |`;
}

function section(command: string, settings: Settings): string {
  const head = ['| flag | default | | description | variable |', '| --- | --- | --- | --- | --- |'];
  const rows = Object.entries(settings).map(([name, entry]) => row(name, entry));
  return [`## \`${command}\``, '', ...head, ...rows, ''].join('\n');
}

/** The complete page. */
export function configurationPage(): string {
  return [INTRODUCTION, ...TABLES.map(([command, settings]) => section(command, settings))].join('\n');
}
