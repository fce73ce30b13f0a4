package mete.mesos;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.mesos.Protos.SlaveID;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskInfo;
import org.apache.mesos.Protos.TaskStatus;

/**
 * Tasks that were launched and have not ended. A launch or a status of the master can be lost with a connection, and a
 * framework that does not reconcile, such as Spark, would wait forever. So the driver asks the master about the tasks
 * that are in doubt, until each has a status.
 */
final class UnfinishedTasks {
  /** Names, because the classes of older versions of Mesos lack some of these states. */
  private static final List<String> UNFINISHED =
      Arrays.asList("TASK_STAGING", "TASK_STARTING", "TASK_RUNNING", "TASK_KILLING", "TASK_UNREACHABLE");

  private final Map<TaskID, SlaveID> agents = new LinkedHashMap<>();
  private final Set<TaskID> withoutStatus = new HashSet<>();
  private final Map<TaskID, SlaveID> doubtful = new LinkedHashMap<>();

  synchronized void add(Collection<TaskInfo> tasks) {
    for (TaskInfo task : tasks) {
      agents.put(task.getTaskId(), task.getSlaveId());
      withoutStatus.add(task.getTaskId());
    }
  }

  synchronized void hasStatus(TaskStatus status) {
    TaskID task = status.getTaskId();
    withoutStatus.remove(task);
    doubtful.remove(task);
    if (!UNFINISHED.contains(status.getState().name())) agents.remove(task);
  }

  synchronized void doubtLaunches() {
    for (TaskID task : withoutStatus) doubtful.put(task, agents.get(task));
  }

  synchronized void doubtAll() {
    doubtful.putAll(agents);
  }

  /** The agent of each task that is in doubt. */
  synchronized Map<TaskID, SlaveID> doubtful() {
    return new LinkedHashMap<>(doubtful);
  }
}
