/** The options of sbatch and srun, in the notation of `optionTable`. */
import { Options, type OptionTable } from './options.js';

export const JOB_OPTIONS = `account|A= begin|b= chdir|D= clusters|cluster|M= comment= constraint|C= cpus-per-gpu=
  cpus-per-task|c= dependency|d= error|e= exclude|x= exclusive? export= gpus|G= gpus-per-node= gpus-per-task= gres=
  hold|H job-name|J= mem= mem-per-cpu= mem-per-gpu= mincpus= nice? nodelist|w= nodes|N= ntasks|n=
  ntasks-per-gpu= ntasks-per-node|tasks-per-node= open-mode= output|o= partition|p= quiet|Q signal= time|t= tmp=`;

/** mete has no mail, QOS or topology of processors, neither pins nor samples tasks, and takes the fewest nodes. */
export const INERT_JOB_OPTIONS = `cores-per-socket= gpu-bind= gres-flags= hint= mail-type= mail-user= mem-bind=
  no-kill|k? ntasks-per-core= ntasks-per-socket= oversubscribe|s propagate? qos|q= sockets-per-node= switches=
  threads-per-core= time-min= verbose|v wckey= acctg-freq= cpu-freq= use-min-nodes`;

/** The options that variables set, each given as `VARIABLE` or `VARIABLE:option` without the prefix. */
export function optionsInEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
  prefix: string,
  variables: string,
  table: OptionTable,
): Options {
  return new Options(variables.trim().split(/\s+/).flatMap((word) => {
    const [variable = '', name = variable.toLowerCase().replaceAll('_', '-')] = word.split(':');
    const value = environment[prefix + variable] ?? '';
    return value === '' ? [] : [[name, table.get(`--${name}`)?.value === '=' ? value : ''] as const];
  }));
}
