import com.netflix.fenzo.*;
import com.netflix.fenzo.plugins.VMLeaseObject;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.Collectors;
import org.apache.mesos.*;
import org.apache.mesos.Protos.*;

/**
 * `java BesideNeighbour MASTER` runs 40 tasks with Fenzo, which keeps its offers and takes in new ones once a second.
 * A second framework keeps 3 cpus busy with short tasks. Together they never want more than 8 cpus. Prints the
 * number of Fenzo's rescinded offers, and the end of each of its tasks.
 */
public class BesideNeighbour {
  private static final int TASKS = 40;
  private static final int AT_ONCE = 10;
  private static final double MEM = 32;

  public static void main(String[] args) throws InterruptedException {
    WithFenzo fenzo = new WithFenzo();
    Neighbour neighbour = new Neighbour();
    fenzo.start("fenzo", args[0]);
    fenzo.offered.await();

    // The neighbour's first offer shows that Fenzo's have become optimistic.
    neighbour.start("neighbour", args[0]);
    neighbour.offered.await();
    while (fenzo.ends.size() < TASKS) {
      Thread.sleep(1000);
      fenzo.schedule();
    }

    System.out.println("rescinded " + fenzo.rescinded);
    fenzo.ends.forEach(System.out::println);
    neighbour.driver.stop();
    fenzo.driver.stop();
    System.exit(0);
  }

  private static Resource scalar(String name, double value) {
    return Resource.newBuilder().setName(name).setType(Value.Type.SCALAR)
        .setScalar(Value.Scalar.newBuilder().setValue(value)).build();
  }

  private static TaskInfo task(String id, SlaveID agent, double cpus, String command) {
    return TaskInfo.newBuilder().setName(id).setTaskId(TaskID.newBuilder().setValue(id)).setSlaveId(agent)
        .addResources(scalar("cpus", cpus)).addResources(scalar("mem", MEM))
        .setCommand(CommandInfo.newBuilder().setValue(command)).build();
  }

  private static class WithFenzo extends Framework {
    final Queue<String> ends = new ConcurrentLinkedQueue<>();
    volatile int rescinded;
    private final BlockingQueue<VirtualMachineLease> leases = new LinkedBlockingQueue<>();
    private final Map<String, String> hosts = new ConcurrentHashMap<>();
    private final List<Request> waiting = new ArrayList<>();
    private int submitted;
    private final TaskScheduler scheduler = new TaskScheduler.Builder()
        .withLeaseRejectAction((lease) -> driver.declineOffer(lease.getOffer().getId())).build();

    void schedule() {
      for (int n = 0; n < 2 && submitted < Math.min(TASKS, ends.size() + AT_ONCE); n++) {
        waiting.add(new Request("fenzo-" + submitted++));
      }

      List<VirtualMachineLease> fresh = new ArrayList<>();
      leases.drainTo(fresh);
      scheduler.scheduleOnce(waiting, fresh).getResultMap().values().forEach(this::launch);
    }

    private void launch(VMAssignmentResult result) {
      List<Offer> offers = result.getLeasesUsed().stream().map(VirtualMachineLease::getOffer).collect(Collectors.toList());
      List<TaskInfo> tasks = new ArrayList<>();
      for (TaskAssignmentResult assigned : result.getTasksAssigned()) {
        TaskRequest request = assigned.getRequest();
        waiting.remove(request);
        hosts.put(request.getId(), result.getHostname());
        scheduler.getTaskAssigner().call(request, result.getHostname());
        tasks.add(task(request.getId(), offers.get(0).getSlaveId(), request.getCPUs(), "true"));
      }

      Filters none = Filters.newBuilder().setRefuseSeconds(0).build();
      driver.launchTasks(offers.stream().map(Offer::getId).collect(Collectors.toList()), tasks, none);
    }

    @Override
    void offer(Offer offer) {
      leases.add(new VMLeaseObject(offer));
    }

    @Override
    public void offerRescinded(SchedulerDriver driver, OfferID id) {
      rescinded++;
      scheduler.expireLease(id.getValue());
    }

    @Override
    void ended(TaskStatus status) {
      String id = status.getTaskId().getValue();
      scheduler.getTaskUnAssigner().call(id, hosts.get(id));
      ends.add(status.getState() == TaskState.TASK_FINISHED ? "finished" : status.getState() + " " + status.getMessage());
    }
  }

  private static class Neighbour extends Framework {
    private int launched;
    private int running;

    @Override
    void offer(Offer offer) {
      VirtualMachineLease lease = new VMLeaseObject(offer);
      List<TaskInfo> tasks = new ArrayList<>();
      while (running < 3 && tasks.size() + 1 <= Math.min(lease.cpuCores(), lease.memoryMB() / MEM)) {
        running++;
        tasks.add(task("neighbour-" + launched++, offer.getSlaveId(), 1, "sleep 0." + (2 + launched % 7)));
      }
      driver.launchTasks(Collections.singleton(offer.getId()), tasks, Filters.newBuilder().setRefuseSeconds(0).build());
    }

    @Override
    void ended(TaskStatus status) {
      running--;
      driver.reviveOffers();
    }
  }

  private abstract static class Framework implements Scheduler {
    final CountDownLatch offered = new CountDownLatch(1);
    SchedulerDriver driver;

    abstract void offer(Offer offer);

    abstract void ended(TaskStatus status);

    void start(String name, String master) {
      driver = new MesosSchedulerDriver(this, FrameworkInfo.newBuilder().setUser("").setName(name).build(), master);
      driver.start();
    }

    @Override
    public void resourceOffers(SchedulerDriver driver, List<Offer> offers) {
      offers.forEach(this::offer);
      offered.countDown();
    }

    @Override
    public void statusUpdate(SchedulerDriver driver, TaskStatus status) {
      if (status.getState() != TaskState.TASK_STARTING && status.getState() != TaskState.TASK_RUNNING) ended(status);
    }

    @Override
    public void error(SchedulerDriver driver, String message) {
      System.err.println(message);
      System.exit(1);
    }

    @Override public void registered(SchedulerDriver driver, FrameworkID id, MasterInfo master) {}
    @Override public void reregistered(SchedulerDriver driver, MasterInfo master) {}
    @Override public void offerRescinded(SchedulerDriver driver, OfferID id) {}
    @Override public void frameworkMessage(SchedulerDriver driver, ExecutorID executor, SlaveID agent, byte[] data) {}
    @Override public void disconnected(SchedulerDriver driver) {}
    @Override public void slaveLost(SchedulerDriver driver, SlaveID agent) {}
    @Override public void executorLost(SchedulerDriver driver, ExecutorID executor, SlaveID agent, int status) {}
  }

  private static class Request implements TaskRequest {
    private final String id;
    private AssignedResources assigned;

    Request(String id) {
      this.id = id;
    }

    @Override public String getId() { return id; }
    @Override public String taskGroupName() { return "tasks"; }
    @Override public double getCPUs() { return 0.5; }
    @Override public double getMemory() { return MEM; }
    @Override public double getNetworkMbps() { return 0; }
    @Override public double getDisk() { return 0; }
    @Override public int getPorts() { return 0; }
    @Override public Map<String, Double> getScalarRequests() { return Collections.emptyMap(); }
    @Override public Map<String, NamedResourceSetRequest> getCustomNamedResources() { return Collections.emptyMap(); }
    @Override public List<? extends ConstraintEvaluator> getHardConstraints() { return null; }
    @Override public List<? extends VMTaskFitnessCalculator> getSoftConstraints() { return null; }
    @Override public void setAssignedResources(AssignedResources resources) { assigned = resources; }
    @Override public AssignedResources getAssignedResources() { return assigned; }
  }
}
