package mete.mesos;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.Protos.ExecutorID;
import org.apache.mesos.Protos.Filters;
import org.apache.mesos.Protos.FrameworkID;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Protos.Offer;
import org.apache.mesos.Protos.OfferID;
import org.apache.mesos.Protos.Request;
import org.apache.mesos.Protos.SlaveID;
import org.apache.mesos.Protos.Status;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskInfo;
import org.apache.mesos.Protos.TaskStatus;
import org.apache.mesos.Scheduler;
import org.apache.mesos.SchedulerDriver;
import org.apache.mesos.scheduler.Protos.OfferConstraints;

/**
 * Mesos' SchedulerDriver over the v1 HTTP API. It behaves like the one of Mesos, which needs a native library.
 *
 * <p>A framework brings Mesos' classes of its own version, from 0.21 on. What older ones lack is encoded or read here by
 * its field numbers.
 */
public class HttpSchedulerDriver extends HttpDriver implements SchedulerDriver {
  private static final Filters NO_FILTERS = Filters.newBuilder().build();
  private static final int UUID_FIELD = 11;
  private static final int ERROR_EVENT = 7;
  /** Offer.Operation.Type */
  private static final int LAUNCH = 1;
  /** TaskState */
  private static final int TASK_LOST = 5;
  private static final int TASK_DROPPED = 9;
  /** TaskStatus.Source and TaskStatus.Reason */
  private static final int SOURCE_MASTER = 0;
  private static final int REASON_MASTER_DISCONNECTED = 7;
  private static final long MAX_BACKOFF_MS = 15_000;

  private final MasterLocator masters;
  private final Credential credential;
  private final boolean implicitAcknowledgements;
  private final FrameworkSubscription framework;
  private final SchedulerEvents events;
  private final UnfinishedTasks unfinished = new UnfinishedTasks();

  /** `credential` may be null. */
  @SuppressWarnings("this-escape") // no event is delivered before the start
  public HttpSchedulerDriver(Scheduler scheduler, FrameworkInfo framework, Collection<String> suppressedRoles,
      String master, boolean implicitAcknowledgements, Credential credential) {
    super("/api/v1/scheduler", ERROR_EVENT, MAX_BACKOFF_MS);
    this.masters = new MasterLocator(master, System.getenv());
    this.credential = credential;
    this.implicitAcknowledgements = implicitAcknowledgements;
    this.framework = new FrameworkSubscription(framework, suppressedRoles);
    this.events = new SchedulerEvents(this, scheduler);
  }

  @Override
  final Address locate() throws IOException {
    return masters.locate();
  }

  @Override
  final Map<String, String> headers() {
    if (credential == null) return Collections.emptyMap();
    // The secret is a text or bytes, depending on the version.
    String secret = new ProtoReader(credential.toByteArray()).text(2);
    byte[] pair = (credential.getPrincipal() + ":" + secret).getBytes(StandardCharsets.UTF_8);
    return Collections.singletonMap("Authorization", "Basic " + Base64.getEncoder().encodeToString(pair));
  }

  @Override
  final byte[] subscribeCall() {
    return SchedulerCall.SUBSCRIBE.encode(framework.id(), framework.begin());
  }

  @Override
  final double subscribed(ProtoReader body) throws IOException {
    framework.setId(FrameworkID.parseFrom(body.bytes(1)));
    return body.real(2);
  }

  @Override
  final void event(ProtoReader event) throws IOException {
    events.handle(event);
  }

  @Override
  final void onDisconnected() {
    unfinished.doubtAll();
    events.disconnected();
  }

  @Override
  final void onError(String message) {
    events.error(message);
  }

  /** Acknowledges a status that the framework has handled, if the driver does that for it. */
  final void handled(TaskStatus status) {
    if (implicitAcknowledgements && isRunning()) acknowledge(status);
  }

  /** Notes that the master knows a task. */
  final void hasStatus(TaskStatus status) {
    unfinished.hasStatus(status);
  }

  /** Asks the master about tasks whose launch or end may have been lost with a connection. */
  final void reconcileDoubtful() {
    ProtoWriter body = new ProtoWriter();
    Map<TaskID, SlaveID> tasks = unfinished.doubtful();
    tasks.forEach((task, agent) -> body.message(1, taskAndAgent(task, agent)));
    if (!tasks.isEmpty()) call(SchedulerCall.RECONCILE, body);
  }

  /** Sends what the framework has changed while the driver subscribed: its calls were dropped. */
  final void sendChanges() {
    synchronized (framework) {
      if (framework.isChanged()) request(SchedulerCall.UPDATE_FRAMEWORK, framework.body());
    }
  }

  private boolean call(SchedulerCall call, ProtoWriter body) {
    return send(call.encode(framework.id(), body));
  }

  /** Sends a call of the framework, unless the driver has ended. */
  private Status request(SchedulerCall call, ProtoWriter body) {
    if (isRunning()) call(call, body);
    return status();
  }

  @Override
  public Status stop() {
    return stop(false);
  }

  @Override
  public Status stop(boolean failover) {
    return stop(failover ? null : SchedulerCall.TEARDOWN.encode(framework.id(), null));
  }

  /** As in Mesos, the tasks keep running, but the framework gets no more offers and holds none. */
  @Override
  final void onAborted() {
    call(SchedulerCall.SUPPRESS, new ProtoWriter());
    events.declineHeldOffers();
  }

  /** It may have been a launch, whose tasks would never get a status. */
  @Override
  final void onRejected() {
    unfinished.doubtLaunches();
  }

  final void decline(Collection<OfferID> offerIds) {
    call(SchedulerCall.DECLINE, offers(offerIds));
  }

  @Override
  public Status requestResources(Collection<Request> requests) {
    ProtoWriter body = new ProtoWriter();
    for (Request request : requests) body.bytes(1, request.toByteArray());
    return request(SchedulerCall.REQUEST, body);
  }

  @Override
  public Status launchTasks(OfferID offerId, Collection<TaskInfo> tasks) {
    return launchTasks(offerId, tasks, NO_FILTERS);
  }

  @Override
  public Status launchTasks(OfferID offerId, Collection<TaskInfo> tasks, Filters filters) {
    return launchTasks(Collections.singleton(offerId), tasks, filters);
  }

  @Override
  public Status launchTasks(Collection<OfferID> offerIds, Collection<TaskInfo> tasks) {
    return launchTasks(offerIds, tasks, NO_FILTERS);
  }

  /** Without tasks the offers are declined. */
  @Override
  public Status launchTasks(Collection<OfferID> offerIds, Collection<TaskInfo> tasks, Filters filters) {
    ProtoWriter infos = new ProtoWriter();
    for (TaskInfo task : tasks) infos.bytes(1, task.toByteArray());
    ProtoWriter body = offers(offerIds);
    if (!tasks.isEmpty()) body.message(2, new ProtoWriter().number(1, LAUNCH).message(2, infos));
    return accept(offerIds, tasks, body, filters);
  }

  @Override
  public Status acceptOffers(Collection<OfferID> offerIds, Collection<Offer.Operation> operations, Filters filters) {
    List<TaskInfo> tasks = new ArrayList<>();
    ProtoWriter body = offers(offerIds);
    for (Offer.Operation operation : operations) {
      body.bytes(2, operation.toByteArray());
      tasks.addAll(operation.getLaunch().getTaskInfosList());
      // Classes of Mesos before 1.1 do not know groups.
      if (operation.getType().name().equals("LAUNCH_GROUP")) {
        tasks.addAll(operation.getLaunchGroup().getTaskGroup().getTasksList());
      }
    }
    return accept(offerIds, tasks, body, filters);
  }

  /** `body` has the offers and the operations, which launch these tasks. */
  private Status accept(Collection<OfferID> offerIds, Collection<TaskInfo> tasks, ProtoWriter body, Filters filters) {
    if (!isRunning()) return status();
    events.answered(offerIds);
    unfinished.add(tasks);
    if (!call(SchedulerCall.ACCEPT, body.bytes(3, filters.toByteArray()))) {
      for (TaskInfo task : tasks) later(() -> events.statusUpdate(lost(task)));
    }
    return status();
  }

  /** The status of a task that was launched while no master was connected. */
  private TaskStatus lost(TaskInfo task) throws IOException {
    return TaskStatus.parseFrom(new ProtoWriter()
        .bytes(1, task.getTaskId().toByteArray())
        .number(2, framework.isPartitionAware() ? TASK_DROPPED : TASK_LOST)
        .text(4, "Master disconnected")
        .bytes(5, task.getSlaveId().toByteArray())
        .real(6, System.currentTimeMillis() / 1000.0)
        .number(9, SOURCE_MASTER)
        .number(10, REASON_MASTER_DISCONNECTED)
        .toBytes());
  }

  @Override
  public Status declineOffer(OfferID offerId) {
    return declineOffer(offerId, NO_FILTERS);
  }

  @Override
  public Status declineOffer(OfferID offerId, Filters filters) {
    events.answered(Collections.singleton(offerId));
    return request(SchedulerCall.DECLINE, offers(Collections.singleton(offerId)).bytes(2, filters.toByteArray()));
  }

  @Override
  public Status killTask(TaskID taskId) {
    return request(SchedulerCall.KILL, new ProtoWriter().bytes(1, taskId.toByteArray()));
  }

  @Override
  public Status reviveOffers() {
    return reviveOffers(Collections.emptyList());
  }

  @Override
  public Status reviveOffers(Collection<String> roles) {
    synchronized (framework) {
      framework.revive(roles);
      return request(SchedulerCall.REVIVE, texts(roles));
    }
  }

  @Override
  public Status suppressOffers() {
    return suppressOffers(Collections.emptyList());
  }

  @Override
  public Status suppressOffers(Collection<String> roles) {
    synchronized (framework) {
      framework.suppress(roles);
      return request(SchedulerCall.SUPPRESS, texts(roles));
    }
  }

  @Override
  public Status acknowledgeStatusUpdate(TaskStatus status) {
    if (implicitAcknowledgements) throw new IllegalStateException("the driver acknowledges statuses itself");
    if (isRunning()) acknowledge(status);
    return status();
  }

  /** A status that the master made has no UUID and needs no acknowledgement. */
  private void acknowledge(TaskStatus status) {
    ProtoReader fields = new ProtoReader(status.toByteArray());
    if (!fields.has(UUID_FIELD)) return;
    call(SchedulerCall.ACKNOWLEDGE, new ProtoWriter()
        .bytes(1, status.getSlaveId().toByteArray())
        .bytes(2, status.getTaskId().toByteArray())
        .bytes(3, fields.bytes(UUID_FIELD)));
  }

  @Override
  public Status sendFrameworkMessage(ExecutorID executorId, SlaveID slaveId, byte[] data) {
    return request(SchedulerCall.MESSAGE, new ProtoWriter()
        .bytes(1, slaveId.toByteArray()).bytes(2, executorId.toByteArray()).bytes(3, data));
  }

  /** Without statuses the master sends the states of all tasks. */
  @Override
  public Status reconcileTasks(Collection<TaskStatus> statuses) {
    ProtoWriter body = new ProtoWriter();
    for (TaskStatus status : statuses) {
      body.message(1, taskAndAgent(status.getTaskId(), status.hasSlaveId() ? status.getSlaveId() : null));
    }
    return request(SchedulerCall.RECONCILE, body);
  }

  @Override
  public Status updateFramework(FrameworkInfo info, Collection<String> suppressedRoles) {
    return updateFramework(info, suppressedRoles, null);
  }

  @Override
  public Status updateFramework(FrameworkInfo info, Collection<String> suppressedRoles, OfferConstraints constraints) {
    synchronized (framework) {
      framework.replace(info, suppressedRoles, constraints == null ? null : constraints.toByteArray());
      return request(SchedulerCall.UPDATE_FRAMEWORK, framework.body());
    }
  }

  private static ProtoWriter offers(Collection<OfferID> offerIds) {
    ProtoWriter body = new ProtoWriter();
    for (OfferID id : offerIds) body.bytes(1, id.toByteArray());
    return body;
  }

  private static ProtoWriter texts(Collection<String> values) {
    ProtoWriter body = new ProtoWriter();
    for (String value : values) body.text(1, value);
    return body;
  }

  private static ProtoWriter taskAndAgent(TaskID task, SlaveID agent) {
    ProtoWriter both = new ProtoWriter().bytes(1, task.toByteArray());
    return agent == null ? both : both.bytes(2, agent.toByteArray());
  }
}
