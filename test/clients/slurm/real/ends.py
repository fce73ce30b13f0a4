"""Runs job.sh in four ways through the client that the argument names, and prints what the client saw of each."""
import json
import os
import subprocess
import sys
import time

KINDS = ["succeed", "fail", "timeout", "cancel"]
JOB = os.path.abspath("job.sh")


def minutes(kind):
    return 1 if kind == "timeout" else 10


def until(condition):
    while not condition():
        time.sleep(1)


def await_go():
    until(lambda: os.path.exists("go"))


def with_submitit():
    import submitit

    jobs = {}
    for kind in KINDS:
        executor = submitit.AutoExecutor("logs", slurm_max_num_timeout=0)
        executor.update_parameters(timeout_min=minutes(kind), slurm_signal_delay_s=20, mem_gb=0.3, cpus_per_task=2)
        jobs[kind] = executor.submit(subprocess.check_call, [JOB, kind])
    await_go()
    jobs["cancel"].cancel()
    until(lambda: all(job.get_info("force").get("State") not in (None, "PENDING", "RUNNING") for job in jobs.values()))
    assert jobs["succeed"].result() == 0
    assert "exit status 3" in str(jobs["fail"].exception())
    assert "timed-out" in str(jobs["timeout"].exception())
    return {kind: job.state for kind, job in jobs.items()}


def with_dask():
    from dask_jobqueue import SLURMCluster
    from distributed import Client

    def cluster_for(kind):
        start = [f"{JOB} fail || exit"] if kind == "fail" else [f"echo $SLURM_JOB_ID > {kind}.id"]
        options = {"host": "127.0.0.1", "dashboard_address": None}
        walltime = f"00:{minutes(kind):02}:00"
        return SLURMCluster(n_workers=1, cores=2, processes=1, memory="500MB", walltime=walltime, nanny=False,
                            job_script_prologue=start, scheduler_options=options)

    clients = {kind: Client(cluster_for(kind), set_as_default=False) for kind in KINDS}
    for kind in "succeed", "timeout", "cancel":
        clients[kind].wait_for_workers(1)
    await_go()
    seen = {"succeed": clients["succeed"].submit(pow, 2, 10).result()}
    # A worker exits after a close request.
    clients["succeed"].retire_workers(list(clients["succeed"].nthreads()), close_workers=True)
    clients["cancel"].cluster.close()
    until(lambda: not clients["timeout"].nthreads())
    until(lambda: not subprocess.check_output(["squeue", "--noheader"]))
    return {**seen, "workers": len(clients["fail"].nthreads())}


def with_parsl():
    from parsl.launchers import SrunLauncher
    from parsl.providers import SlurmProvider

    jobs = {}
    for kind in KINDS:
        # SrunLauncher does not pass on the exit status.
        launcher = {} if kind == "fail" else {"launcher": SrunLauncher()}
        provider = SlurmProvider(walltime=f"00:{minutes(kind):02}:00", exclusive=False, cores_per_node=2, mem_per_node=1,
                                 cmd_timeout=60, **launcher)
        provider.script_dir = os.getcwd()
        if kind == "fail":
            provider.worker_init = f"{JOB} fail || exit"
        jobs[kind] = provider, [provider.submit(f"{JOB} {kind}", 1)]
    await_go()
    assert jobs["cancel"][0].cancel(jobs["cancel"][1]) == [True]
    until(lambda: all(provider.status(ids)[0].terminal for provider, ids in jobs.values()))
    return {kind: provider.status(ids)[0].state.name for kind, (provider, ids) in jobs.items()}


if __name__ == "__main__":
    print(json.dumps(globals()["with_" + sys.argv[1]]()))
