"""Runs three commands with avmesos, and kills a fourth. Prints the states of their tasks."""
import sys

from avmesos.client import MesosClient

COMMANDS = {"one": "true", "two": "true", "bad": "exit 3", "long": "sleep 600"}


class Framework:
    def __init__(self, master):
        self.client = MesosClient(mesos_urls=[f"http://{master}"], frameworkName="avmesos")
        self.waiting = dict(COMMANDS)
        self.ended = set()
        self.client.on(MesosClient.SUBSCRIBED, self.subscribed)
        self.client.on(MesosClient.OFFERS, self.offers)
        self.client.on(MesosClient.UPDATE, self.update)

    def subscribed(self, driver):
        self.driver = driver

    def offers(self, offers):
        for offer in offers:
            if not self.waiting:
                offer.decline()
                continue
            agent = offer.get_offer()["agent_id"]
            amounts = {"cpus": 0.1, "mem": 32}
            resources = [
                {"name": name, "type": "SCALAR", "scalar": {"value": amount}} for name, amount in amounts.items()
            ]
            offer.accept([
                {"name": name, "task_id": {"value": name}, "agent_id": agent, "command": {"value": command},
                 "resources": resources}
                for name, command in self.waiting.items()
            ])
            self.waiting = {}

    def update(self, update):
        task, state = update["status"]["task_id"]["value"], update["status"]["state"]
        print(task, state, flush=True)
        if task == "long" and state == "TASK_RUNNING":
            self.driver.kill(update["status"]["agent_id"]["value"], task)
        if state in ("TASK_FINISHED", "TASK_FAILED", "TASK_KILLED"):
            self.ended.add(task)
        if len(self.ended) == len(COMMANDS):
            self.driver.tearDown()
            self.client.disconnect_framework()


Framework(sys.argv[1]).client.register()
