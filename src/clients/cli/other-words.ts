/** Commands of Docker, Kubernetes, Nomad, Slurm and Unix, with the command of mete that does the same. */
const LISTS_TASKS = 'mete tasks lists tasks';
const LISTS_AGENTS = 'mete agents lists agents with their resources';
const KILLS = 'mete kill ends tasks and frameworks';
const RUNS = 'mete run -- COMMAND runs a command, mete run MODULE a JavaScript module';
const SHOWS = 'mete status NAME shows a task, framework or agent';
const RUNS_INSIDE = 'mete exec TASK runs a command in the container of a task';

const COMMANDS: ReadonlyMap<string, string> = new Map(
  (
    [
      [['ps', 'ls', 'list', 'queue', 'qstat', 'pods', 'containers', 'task'], LISTS_TASKS],
      [['sbatch', 'srun', 'squeue', 'sacct', 'scancel', 'sinfo', 'scontrol'], 'mete slurm has these commands'],
      [['apps', 'deployments', 'cronjobs'], 'mete jobs lists services and other jobs'],
      [['sreport', 'qacct', 'usage', 'accounting', 'cost'], 'mete history shows what ran and who used what'],
      [['framework', 'schedulers'], 'mete frameworks lists frameworks'],
      [['nodes', 'node', 'hosts', 'machines', 'workers', 'slaves'], LISTS_AGENTS],
      [['top', 'htop', 'stats'], 'mete agents --watch shows the use of agents'],
      [['cancel', 'qdel', 'teardown', 'terminate'], KILLS],
      [['rm', 'remove', 'purge'], `mete delete removes jobs; ${KILLS}`],
      [['submit', 'qsub', 'create', 'launch', 'spark-submit'], RUNS],
      [['get'], 'mete tasks, agents, frameworks and roles list objects'],
      [['describe', 'inspect', 'show', 'info'], SHOWS],
      [['attach', 'shell', 'ssh', 'sh', 'bash'], RUNS_INSIDE],
      [['cp', 'cat', 'download', 'fs'], 'mete files TASK PATH prints a file of a task'],
      [['log', 'tail', 'events'], 'mete logs -f TASK follows the output of a task'],
      [['drain', 'cordon', 'uncordon', 'undrain'], 'mete agent drain, deactivate and reactivate do this'],
      [['server', 'worker', 'slave', 'cluster'], 'mete master, mete agent and mete up start clusters'],
      [['login', 'config', 'use'], 'mete context saves the address and credentials of a cluster'],
      [['pull', 'images', 'rmi'], 'mete image pulls, lists and removes images'],
      [['namespace', 'namespaces', 'queues', 'partitions'], 'mete roles lists roles'],
    ] as const
  ).flatMap(([words, hint]) => words.map((word) => [word, hint] as const)),
);

/** What to use instead of a command that mete does not have; null if it is not known elsewhere either. */
export function hintForCommand(word: string): string | null {
  return COMMANDS.get(word) ?? null;
}
