"""The part of TensorFlow that tfmesos2 calls. The real package is too large for a test of the scheduler."""
import time
from types import SimpleNamespace


class Server:
    def __init__(self, cluster, **_options):
        print("server of", cluster, flush=True)

    def join(self):
        time.sleep(3600)


train = SimpleNamespace(ClusterSpec=dict)
distribute = SimpleNamespace(Server=Server)
compat = SimpleNamespace(v1=SimpleNamespace(ConfigProto=dict))
config = SimpleNamespace(list_logical_devices=list, list_physical_devices=list)
