/** The pages of docs/start, docs/run and docs/operate, by the test that runs their first example. */

/** tutorials.test.ts */
export const TUTORIALS = ['start/quickstart.md'];

/** measuring-tutorials.test.ts */
export const MEASURING_TUTORIALS = ['start/benchmark.md', 'start/load-test.md'];

const inFolder = (folder: string, names: string): string[] => names.split(/\s+/).map((name) => `${folder}/${name}.md`);

/** worked-cases.test.ts */
export const CASES = [
  'start/command-line.md',
  ...inFolder(
    'run',
    `arrays batch-jobs commands detached exec files gangs gpus history job-files marathon module-parts modules
    notifications placement plan preemption queue schedules services updates why`,
  ),
  ...inFolder(
    'operate',
    `agents audit-log authentication authorization backup deploy load-balancers monitoring quotas task-users tls
    teams upgrade`,
  ),
];
export const CASES_WITH_IMAGES = inFolder('run', 'containers images networks');

/** These need other programs or several machines, and have tests of their own. */
export const TESTED_ELSEWHERE = ['run/slurm.md', ...inFolder('operate', 'high-availability production systemd')];

/** These explain or list something, and teach no task. */
export const WITHOUT_TASK = [
  ...inFolder('start', 'concepts which-command'),
  ...inFolder(
    'operate',
    'acl-lists agent-recovery file-store machines platforms promises rate-limits reload scale security shared-folders webui',
  ),
];
