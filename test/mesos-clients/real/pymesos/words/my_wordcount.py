#!/usr/bin/env python3
# From a student's homework on Mesos: a word count on PyMesos. The homework shows the parts that matter; imports, names
# and amounts up to "init driver" are completed here.
import getpass
import logging
import signal
import socket
import sys
import time
from os.path import abspath, dirname, join
from threading import Thread

from addict import Dict
from pymesos import MesosSchedulerDriver

from my_scheduler import MyScheduler


def main(master):
    executor = Dict()
    executor.executor_id.value = 'MyExecutor'
    executor.name = executor.executor_id.value
    executor.command.value = '%s %s' % (sys.executable, abspath(join(dirname(__file__), 'my_executor.py')))
    executor.resources = [
        dict(name='mem', type='SCALAR', scalar={'value': 32}),
        dict(name='cpus', type='SCALAR', scalar={'value': 0.1}),
    ]

    framework = Dict()
    framework.user = getpass.getuser()
    framework.name = 'MyFramework'
    framework.hostname = socket.gethostname()

    # init driver
    driver = MesosSchedulerDriver(
        MyScheduler(executor),
        framework,
        master,
        use_addict=True,
    )

    # set Ctrl+C handler, stop the driver
    def signal_handler(signal, frame):
        driver.stop()

    # run driver
    def run_driver_thread():
        driver.run()

    # init scheduler thread and run
    driver_thread = Thread(target=run_driver_thread, args=())
    driver_thread.start()

    # Ctrl+C => stop
    ('Scheduler running, Ctrl+C to quit.')
    signal.signal(signal.SIGINT, signal_handler)

    # keep alive
    while driver_thread.is_alive():
        time.sleep(1)


if __name__ == '__main__':
    logging.basicConfig(level=logging.DEBUG)
    main(sys.argv[1])
