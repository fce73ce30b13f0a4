"""Starts three servers of TensorFlow with tfmesos2, prints the addresses of the cluster, and ends it."""
import json
import sys

from tfmesos2 import cluster

JOBS = [{"name": "ps", "num": 1, "cpus": 0.1, "mem": 128}, {"name": "worker", "num": 2, "cpus": 0.1, "mem": 128}]

port, *directories = sys.argv[1:]
options = {"containerizer_type": "MESOS", "volumes": {path: path for path in directories}}
with cluster(JOBS, client_ip="127.0.0.1", port=int(port), **options) as servers:
    print("cluster", json.dumps(servers.cluster_def), flush=True)
