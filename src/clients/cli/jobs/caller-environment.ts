/** The environment of a client, as the variables of the commands that it submits. */

/** Variables that describe the caller's own process or task. The new task gets its own. */
const OWN = new RegExp(
  `^(?:${[
    '_',
    'PWD',
    'OLDPWD',
    'SHLVL',
    'HOSTNAME',
    'PORT_GANG',
    'MESOS_\\w+',
    'METE_ASSIGNED_\\w+',
    '(?:CUDA|ROCR|HIP)_VISIBLE_DEVICES',
    'METE_(?:JOB|NUMBER|NUMBER_BASE|INDEX|COUNT|HOSTS?|HOST_(?:CPUS|GPUS|TASKS)|PEERS|CPUS|MEM|RESTARTS|SCHEDULED|LEADER|STEP)',
    'METE_(?:TASK_ID|SESSION_ID|STEP_SUPERVISOR|DRIVER_TOKEN|CACHE_DIR|OPEN_FILES)',
  ].join('|')})$`,
);

/** Those that the instances of a gang get. A Slurm job gets none, so there they are the user's. */
const OF_GANG = /^(?:RANK|LOCAL_RANK|WORLD_SIZE|(?:PET_)?MASTER_(?:ADDR|PORT)|(?:PET_)?NODE_RANK|PET_NNODES)$/;

export function callerEnvironment(environment: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const isInGang = environment['METE_PEERS'] !== undefined && environment['SLURM_JOB_ID'] === undefined;
  const variables: [string, string][] = [];
  for (const [name, value] of Object.entries(environment)) {
    if (value !== undefined && !OWN.test(name) && !(isInGang && OF_GANG.test(name))) variables.push([name, value]);
  }
  return Object.fromEntries(variables);
}
