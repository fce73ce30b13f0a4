"""Every call of PyMesos' operator drivers, to a master and to an agent; one line for the result of each.

usage: operator_calls.py MASTER AGENT. One task is to be running on the agent, and to have /bin/sh in its container.
"""
import sys
import time
import uuid

from pymesos import MesosOperatorAgentDriver, MesosOperatorMasterDriver, OperatorMaster

ROLE = 'eng'

# An agent with a running task that is marked gone causes these events.
EVENTS = {'taskUpdated', 'agentRemoved'}


class Watcher(OperatorMaster):
    """Remembers the names of events."""

    def __init__(self):
        self.seen = []

    def __getattribute__(self, name):
        if name in ('taskAdded', 'taskUpdated', 'frameworkAdded', 'frameworkUpdated', 'frameworkRemoved',
                    'agentAdded', 'agentRemoved'):
            return lambda *_args: self.seen.append(name)
        return super().__getattribute__(name)


def check(group, name, call, expected=None):
    """`expected` says whether the result is right; for a text, the call is to fail with it."""
    try:
        result = call()
        problem = None
        if isinstance(expected, str):
            problem = 'succeeds, which was not expected'
        elif expected is not None and not expected(result):
            problem = 'unexpected result %r' % (result,)
    except Exception as error:  # PyMesos raises RuntimeError for every status but 2xx
        result = None
        problem = None if isinstance(expected, str) and expected in str(error) else '%s: %s' % (
            type(error).__name__, error)
    print('%s|%s|%s' % (group, name, 'ok' if problem is None else problem.replace('\n', ' ')), flush=True)
    return result


def wait_for(look):
    deadline = time.time() + 60
    while not look():
        if time.time() > deadline:
            return False
        time.sleep(0.05)
    return True


def has(type_, *path):
    """Whether a response is of this type and has something at the path."""
    def expected(result):
        found = result if result.get('type') == type_ else {}
        for step in (type_.lower(),) + path:
            found = found.get(step) if isinstance(found, dict) else None
        return found is not None
    return expected


def common(group, driver, log):
    check(group, 'getHealth', driver.getHealth, lambda r: r['get_health']['healthy'] is True)
    check(group, 'getFlags', driver.getFlags, has('GET_FLAGS', 'flags'))
    check(group, 'getVersion', driver.getVersion, has('GET_VERSION', 'version_info', 'version'))
    check(group, 'getMetrics', lambda: driver.getMetrics(5000000000), has('GET_METRICS', 'metrics'))
    check(group, 'setLoggingLevel', lambda: driver.setLoggingLevel(1, 60000000000))
    check(group, 'getLoggingLevel', driver.getLoggingLevel, lambda r: r['get_logging_level']['level'] == 1)
    check(group, 'listFiles', lambda: driver.listFiles(log), has('LIST_FILES'))
    check(group, 'readFile', lambda: driver.readFile(log, 10, 0), has('READ_FILE', 'data'))
    check(group, 'getState', driver.getState, has('GET_STATE', 'get_tasks'))
    check(group, 'getFrameworks', driver.getFrameworks, has('GET_FRAMEWORKS', 'frameworks'))
    check(group, 'getExecutors', driver.getExecutors, has('GET_EXECUTORS'))
    check(group, 'getTasks', driver.getTasks, has('GET_TASKS', 'launched_tasks' if 'agent' in group else 'tasks'))


def reserved(name, amount, **more):
    reservations = [dict(type='DYNAMIC', role=ROLE)]
    return [dict(name=name, type='SCALAR', scalar=dict(value=amount), reservations=reservations, **more)]


def master_calls(driver, watcher):
    group = 'operator driver of masters'
    common(group, driver, '/master/log')
    agent = check(group, 'getAgents', driver.getAgents, has('GET_AGENTS', 'agents'))['get_agents']['agents'][0]
    agent_id = agent['agent_info']['id']['value']
    check(group, 'getRoles', driver.getRoles, has('GET_ROLES', 'roles'))
    check(group, 'updateWeights', lambda: driver.updateWeights([dict(role=ROLE, weight=2.5)]))
    check(group, 'getWeights', driver.getWeights,
          lambda r: r['get_weights']['weight_infos'] == [dict(role=ROLE, weight=2.5)])
    check(group, 'getMaster', driver.getMaster, has('GET_MASTER', 'master_info', 'id'))
    check(group, 'reserveResources', lambda: driver.reserveResources(
        agent_id, reserved('cpus', 1) + reserved('disk', 64)))
    disk = dict(persistence=dict(id='v1'), volume=dict(mode='RW', container_path='data'))
    volume = reserved('disk', 64, disk=disk)
    check(group, 'createVolumes', lambda: driver.createVolumes(agent_id, volume))
    check(group, 'destroyVolumes', lambda: driver.destroyVolumes(agent_id, volume))
    check(group, 'unreserveResources', lambda: driver.unreserveResources(agent_id, reserved('cpus', 1)))
    machine = dict(hostname='machine-of-a-schedule', ip='127.0.0.9')
    start = int(time.time() * 1e9)
    windows = [dict(machine_ids=[machine], unavailability=dict(start=dict(nanoseconds=start)))]
    check(group, 'updateMaintenanceSchedule', lambda: driver.updateMaintenanceSchedule(windows))
    check(group, 'getMaintenanceSchedule', driver.getMaintenanceSchedule,
          lambda r: r['get_maintenance_schedule']['schedule']['windows'][0]['machine_ids'] == [machine])
    check(group, 'startMaintenance', lambda: driver.startMaintenance([machine]))
    check(group, 'getMaintenanceStatus', driver.getMaintenanceStatus,
          lambda r: r['get_maintenance_status']['status']['down_machines'] == [machine])
    check(group, 'stopMaintenance', lambda: driver.stopMaintenance([machine]))
    guarantee = [dict(name='cpus', type='SCALAR', scalar=dict(value=1))]
    check(group, 'setQuota', lambda: driver.setQuota(dict(role=ROLE, guarantee=guarantee)))
    check(group, 'getQuota', driver.getQuota, lambda r: r['get_quota']['status']['infos'][0]['role'] == ROLE)
    check(group, 'removeQuota', lambda: driver.removeQuota(ROLE))
    check(group, 'markAgentGone', lambda: driver.markAgentGone(agent_id))
    wait_for(lambda: EVENTS <= set(watcher.seen))
    check(group, 'events', lambda: watcher.seen, lambda seen: EVENTS <= set(seen))


def agent_calls(driver):
    group = 'operator driver of agents'
    common(group, driver, '/slave/log')
    containers = check(group, 'getContainers', driver.getContainers, has('GET_CONTAINERS', 'containers'))
    parent = containers['get_containers']['containers'][0]['container_id']['value']
    session = str(uuid.uuid4())
    check(group, 'launchNestedContainerSession', lambda: driver.launchNestedContainerSession(dict(
        container_id=dict(value=session, parent=dict(value=parent)),
        command=dict(value='echo in the container'))))
    check(group, 'waitNestedContainer', lambda: driver.waitNestedContainer(session, parent))
    other = str(uuid.uuid4())
    check(group, 'launchNestedContainer', lambda: driver.launchNestedContainer(dict(
        container_id=dict(value=other, parent=dict(value=parent)),
        command=dict(value='sleep 1000'))))
    check(group, 'killNestedContainer', lambda: driver.killNestedContainer(other, parent))
    driver.waitNestedContainer(other, parent)
    check(group, 'removeNestedContainer', lambda: driver.removeNestedContainer(other, parent))
    check(group, 'pruneImages', driver.pruneImages)
    provider = dict(type='org.example.storage', name='disks')
    # PyMesos can only name containers without a parent. Those of executors have no terminal.
    check(group + ', refused with 404', 'attachContainerOutput', lambda: driver.attachContainerOutput(parent),
          'code=404')
    # Agents have no resource providers; they say so.
    refused = {
        'addResourceProviderConfig': lambda: driver.addResourceProviderConfig(provider),
        'updateResourceProviderConfig': lambda: driver.updateResourceProviderConfig(provider),
        'removeResourceProviderConfig': lambda: driver.removeResourceProviderConfig(**provider),
    }
    for name, call in refused.items():
        check(group + ', refused with 501', name, call, 'code=501')
    # PyMesos sends the records of this call as one JSON text, which Mesos refuses, too.
    check(group + ', refused as malformed', 'attachContainerInput', lambda: driver.attachContainerInput(parent, []),
          'code=400')


def main(master, agent):
    agent_calls(MesosOperatorAgentDriver(agent))
    watcher = Watcher()
    driver = MesosOperatorMasterDriver(master, watcher)
    driver.start()
    try:
        # The driver subscribes in its own thread, and gets no event from before.
        wait_for(lambda: driver.connected)
        master_calls(driver, watcher)
    finally:
        driver.stop()


if __name__ == '__main__':
    main(*sys.argv[1:])
