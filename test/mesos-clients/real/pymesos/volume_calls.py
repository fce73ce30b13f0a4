"""The calls with which Marathon runs an app with a persistent volume, in its format of resources: `role` with
`reservation`. The app writes a file, fails, and finds the file when it is started again on its volume. Then the
framework reconciles its tasks, and gives the volume back. Prints the steps.

usage: volume_calls.py MASTER
"""
import sys

from pymesos import MesosSchedulerDriver, Scheduler

ROLE, PRINCIPAL = 'services', 'marathon'
LABELS = dict(labels=[dict(key='marathon_framework_id', value='f'), dict(key='marathon_task_id', value='db.1')])
AMOUNTS = dict(cpus=0.5, mem=64, disk=32)
COMMANDS = ['test ! -e data/file && echo kept > data/file && exit 3', 'grep kept data/file && exec sleep 600']


def reserved(name, **more):
    reservation = dict(principal=PRINCIPAL, labels=LABELS)
    return dict(name=name, type='SCALAR', scalar=dict(value=AMOUNTS[name]), role=ROLE, reservation=reservation, **more)


VOLUME = reserved('disk', disk=dict(
    persistence=dict(id='db#data#1', principal=PRINCIPAL),
    volume=dict(container_path='data', mode='RW')))
PLAIN = [reserved(name) for name in AMOUNTS]


class App(Scheduler):
    def __init__(self):
        self.starts = 0
        self.isReserved = self.isRunning = self.isEnding = False

    def resourceOffers(self, driver, offers):
        for offer in offers:
            volumes = [one for one in offer['resources'] if 'persistence' in one.get('disk', {})]
            if self.isEnding and volumes:
                print('volume and reservations are released', flush=True)
                driver.acceptOffers([offer['id']], [
                    dict(type='DESTROY', destroy=dict(volumes=[VOLUME])),
                    dict(type='UNRESERVE', unreserve=dict(resources=PLAIN))])
                self.isEnding = self.isReserved = False
            elif not self.isReserved and self.starts > 0:
                left = [one for one in offer['resources'] if one.get('role', '*') != '*']
                print('left: %r' % left, flush=True)
                driver.stop()
            elif not self.isReserved:
                self.isReserved = True
                driver.acceptOffers([offer['id']], [
                    dict(type='RESERVE', reserve=dict(resources=PLAIN)),
                    dict(type='CREATE', create=dict(volumes=[VOLUME]))])
            elif volumes and not self.isRunning:
                assert volumes[0]['role'] == ROLE and volumes[0]['reservation']['labels'] == LABELS, volumes
                self.isRunning = True
                driver.launchTasks(offer['id'], [self.task(offer['agent_id'])])
            else:
                driver.declineOffer(offer['id'], dict(refuse_seconds=0.1))

    def task(self, agent_id):
        self.starts += 1
        return dict(
            name='db', task_id=dict(value='db.%d' % self.starts), agent_id=agent_id,
            command=dict(value=COMMANDS[self.starts - 1]),
            resources=[reserved('cpus'), reserved('mem'), VOLUME])

    def statusUpdate(self, driver, update):
        task_id, state = update['task_id'], update['state']
        if state == 'TASK_RUNNING' and update.get('reason') == 'REASON_RECONCILIATION':
            print('reconciled %s' % task_id['value'], flush=True)
            driver.killTask(task_id)
        elif state == 'TASK_RUNNING' and self.starts == len(COMMANDS):
            driver.reconcileTasks([])
        elif state not in ('TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING'):
            print('%s %s' % (task_id['value'], state), flush=True)
            self.isRunning = False
            self.isEnding = self.starts == len(COMMANDS)


if __name__ == '__main__':
    FRAMEWORK = dict(user='root', name='marathon', role=ROLE, principal=PRINCIPAL, checkpoint=True,
                     failover_timeout=604800)
    MesosSchedulerDriver(App(), FRAMEWORK, sys.argv[1]).run()
