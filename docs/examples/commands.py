"""Runs ten commands on a cluster with PyMesos: python3 commands.py 127.0.0.1:5050"""
import getpass
import sys

from pymesos import MesosSchedulerDriver, Scheduler

COMMANDS = [f"echo task {i} on $(hostname)" for i in range(10)]
CPUS, MEM = 0.1, 32


class Commands(Scheduler):
    def __init__(self):
        self.launched = 0
        self.ended = 0

    def resourceOffers(self, driver, offers):
        for offer in offers:
            cpus = sum(resource.scalar.value for resource in offer.resources if resource.name == "cpus")
            tasks = []
            while cpus >= CPUS and self.launched < len(COMMANDS):
                tasks.append(self.task(offer.agent_id))
                cpus -= CPUS
            # Without tasks this declines the offer.
            driver.launchTasks(offer.id, tasks)

    def task(self, agent_id):
        number = self.launched
        self.launched += 1
        amounts = {"cpus": CPUS, "mem": MEM}
        return {
            "name": "echo",
            "task_id": {"value": f"echo-{number}"},
            "agent_id": agent_id,
            "command": {"value": COMMANDS[number]},
            "resources": [
                {"name": name, "type": "SCALAR", "scalar": {"value": value}} for name, value in amounts.items()
            ],
        }

    def statusUpdate(self, driver, update):
        print(update.task_id.value, update.state, flush=True)
        if update.state in ("TASK_FINISHED", "TASK_FAILED", "TASK_ERROR", "TASK_LOST"):
            self.ended += 1
        if self.ended == len(COMMANDS):
            driver.stop()


framework = {"user": getpass.getuser(), "name": "commands"}
MesosSchedulerDriver(Commands(), framework, sys.argv[1], use_addict=True).run()
