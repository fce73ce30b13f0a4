"""Small programs for further clients; the argument selects one. Each prints its result."""
import os
import sys
import time


class Counter:
    """Counts until it has been preempted once; submitit stores it at the signal, and starts it again."""

    count = 0

    def __call__(self):
        if self.count > 0:
            return f"resumed {os.environ['SLURM_RESTART_COUNT']}"
        while True:
            self.count += 1
            open("counting", "w").close()
            time.sleep(0.2)

    def checkpoint(self):
        import submitit

        return submitit.helpers.DelayedSubmission(self)


def with_preemption():
    import submitit

    executor = submitit.AutoExecutor("logs")
    executor.update_parameters(timeout_min=30, cpus_per_task=4, slurm_nodelist="127.0.0.1")
    return executor.submit(Counter()).result()


def with_psij():
    from datetime import timedelta

    from psij import Job, JobAttributes, JobExecutor, JobSpec, ResourceSpecV1
    from psij.executors.batch.slurm import SlurmExecutorConfig

    config = SlurmExecutorConfig(queue_polling_interval=1, initial_queue_polling_delay=1)
    executor = JobExecutor.get_instance("slurm", config=config)
    resources = ResourceSpecV1(process_count=1, cpu_cores_per_process=2, memory=500 * 2**20)
    size = {"resources": resources, "attributes": JobAttributes(duration=timedelta(minutes=10)), "launcher": "srun"}
    jobs = [Job(JobSpec(executable=program, **size)) for program in ("/bin/true", "/bin/false")]
    for job in jobs:
        executor.submit(job)
    return " ".join(str(job.wait().state) for job in jobs)


def with_executorlib():
    from executorlib import SlurmClusterExecutor

    size = {"threads_per_core": 2, "memory_max": 1, "run_time_max": 600}
    with SlurmClusterExecutor(cache_directory="cache", resource_dict=size) as executor:
        return executor.submit(sum, [executor.submit(pow, 2, 10).result(), 1]).result()


def job_id():
    return "in a job" if "SLURM_JOB_ID" in os.environ else "local"


def with_toil():
    from toil.common import Toil
    from toil.job import Job

    options = Job.Runner.getDefaultOptions("store")
    options.batchSystem = "slurm"
    options.slurm_time = 600
    options.disableCaching = True
    with Toil(options) as toil:
        return toil.start(Job.wrapFn(job_id, memory="500M", cores=2, disk="1M"))


def with_qtoolkit():
    from qtoolkit.core.data_objects import QResources
    from qtoolkit.io.slurm import SlurmIO
    from qtoolkit.manager import QueueManager

    manager = QueueManager(SlurmIO())
    resources = QResources(job_name="first", processes=1, memory_per_thread=100, threads_per_process=2, time_limit=600)
    first = manager.submit("until [ -e go ]; do sleep 0.1; done", resources, work_dir=os.getcwd()).job_id
    second = manager.submit("true", {"qverbatim": f"#SBATCH --dependency=afterok:{first}"}, work_dir=os.getcwd()).job_id

    (listed,) = manager.get_jobs_list([first])
    waiting = manager.get_job(second)
    cancelled = manager.cancel(second)
    open("go", "w").close()
    while manager.get_jobs_list([first]):
        time.sleep(0.2)

    sizes = f"{listed.name} {listed.info.cpus} {listed.info.memory_per_cpu // 1024} {listed.info.time_limit}"
    return f"{sizes} {waiting.state.value} {cancelled.status.value} {manager.get_job(first).state.value}"


def with_torch():
    import torch
    import torch.distributed as distributed

    distributed.init_process_group("gloo")
    total = torch.tensor(distributed.get_rank())
    distributed.all_reduce(total)
    return f"{os.environ['SLURMD_NODENAME']} {total.item()}"


def with_mpi():
    from mpi4py import MPI

    return f"{os.environ['SLURMD_NODENAME']} {MPI.COMM_WORLD.allreduce(MPI.COMM_WORLD.rank)}"


if __name__ == "__main__":
    sys.stdout.write(f"{globals()['with_' + sys.argv[1]]()}\n")
