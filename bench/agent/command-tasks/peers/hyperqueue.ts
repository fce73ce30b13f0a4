/** HyperQueue through its Python package, which has server, worker and client, but not the program `hq`. */
import { statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { installPython, pythonIn } from './packages.js';
import type { Peer } from './peer.js';
import { PythonCluster, timeProgram } from './programs.js';

const VERSION = '0.27.0';

/**
 * One job with a task for each command, without output files, as its manual recommends. The client looks only once a
 * second whether the job has ended, so a last task that depends on all others marks the end.
 */
const CLUSTER = `
import os, sys, time
from hyperqueue import Job, LocalCluster
from hyperqueue.cluster import WorkerConfig
directory, cores = sys.argv[1], int(sys.argv[2])
end = directory + '/end'
with LocalCluster(directory, WorkerConfig(cores=cores)) as cluster:
    client = cluster.client()
    print('=' + str(cluster.cluster.server_dir), flush=True)
    for line in sys.stdin:
        start = time.time()
        job = Job()
        tasks = [job.program(['/bin/sh', '-c', 'true'], stdout=None, stderr=None) for _ in range(int(line))]
        job.program(['/usr/bin/touch', end], deps=tasks, stdout=None, stderr=None)
        client.wait_for_jobs([client.submit(job)])
        print('=' + str((os.stat(end).st_mtime - start) * 1000), flush=True)
`;

const CLIENT = `
import sys
from hyperqueue import Client, Job
client, job = Client(sys.argv[1]), Job()
job.program(['/usr/bin/touch', sys.argv[2]], stdout=None, stderr=None)
client.wait_for_jobs([client.submit(job)])
`;

export const hyperqueue: Peer = {
  title: 'HyperQueue',
  commands: 500,
  install: (directory) => {
    installPython(directory, `hyperqueue==${VERSION}`);
    return VERSION;
  },
  start: async (directory, workDirectory) => {
    const python = pythonIn(directory);
    const cluster = await PythonCluster.start(python, ['-c', CLUSTER, workDirectory, `${availableParallelism()}`]);
    return {
      run: (commands) => cluster.run(commands),
      submitOne: async () => {
        const end = join(workDirectory, 'one');
        const startMs = Date.now();
        await timeProgram(python, ['-c', CLIENT, cluster.address, end]);
        return statSync(end).mtimeMs - startMs;
      },
    };
  },
};
