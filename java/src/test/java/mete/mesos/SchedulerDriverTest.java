package mete.mesos;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.Collections;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.apache.mesos.MesosSchedulerDriver;
import org.apache.mesos.Protos.Credential;
import org.apache.mesos.Protos.ExecutorID;
import org.apache.mesos.Protos.FrameworkID;
import org.apache.mesos.Protos.FrameworkInfo;
import org.apache.mesos.Protos.MasterInfo;
import org.apache.mesos.Protos.Offer;
import org.apache.mesos.Protos.OfferID;
import org.apache.mesos.Protos.SlaveID;
import org.apache.mesos.Protos.Status;
import org.apache.mesos.Protos.TaskID;
import org.apache.mesos.Protos.TaskInfo;
import org.apache.mesos.Protos.TaskState;
import org.apache.mesos.Protos.TaskStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SchedulerDriverTest {
  private static final int TEARDOWN = 2;
  private static final int ACCEPT = 3;
  private static final int DECLINE = 4;
  private static final int REVIVE = 5;
  private static final int KILL = 6;
  private static final int ACKNOWLEDGE = 8;
  private static final int RECONCILE = 9;
  private static final int SUPPRESS = 12;
  private static final int UPDATE_FRAMEWORK = 17;

  private static final FrameworkInfo FRAMEWORK = FrameworkInfo.newBuilder().setUser("user").setName("test").build();
  private static final SlaveID AGENT = SlaveID.newBuilder().setValue("A").build();
  private static final byte[] UUID = "0123456789abcdef".getBytes();

  private final RecordingScheduler scheduler = new RecordingScheduler();
  private FakeServer master;
  private MesosSchedulerDriver driver;

  @BeforeEach
  void open() throws Exception {
    master = new FakeServer(2);
    driver = new MesosSchedulerDriver(scheduler, FRAMEWORK, master.address.toString());
  }

  @AfterEach
  void close() {
    driver.stop(true);
    master.close();
  }

  private static ProtoWriter subscribed() {
    MasterInfo info = MasterInfo.newBuilder().setId("M").setIp(0).setPort(5050).build();
    FrameworkID id = FrameworkID.newBuilder().setValue("F").build();
    return new ProtoWriter().bytes(1, id.toByteArray()).real(2, 15).bytes(3, info.toByteArray());
  }

  private void subscribe() throws Exception {
    assertEquals(Status.DRIVER_RUNNING, driver.start());
    master.accept(subscribed());
    assertEquals("registered F", scheduler.next());
  }

  private void sendOffer(String id) throws Exception {
    Offer offer = Offer.newBuilder().setId(offer(id)).setFrameworkId(FrameworkID.newBuilder().setValue("F"))
        .setSlaveId(AGENT).setHostname("host").build();
    master.send(2, 3, new ProtoWriter().bytes(1, offer.toByteArray()));
  }

  private static OfferID offer(String id) {
    return OfferID.newBuilder().setValue(id).build();
  }

  private static TaskInfo task(String id) {
    return TaskInfo.newBuilder().setName(id).setTaskId(TaskID.newBuilder().setValue(id)).setSlaveId(AGENT).build();
  }

  private void sendStatus(String task, TaskState state) throws Exception {
    TaskStatus status = TaskStatus.newBuilder()
        .setTaskId(TaskID.newBuilder().setValue(task)).setSlaveId(AGENT).setState(state).build();
    ProtoWriter withUuid = new ProtoWriter().fields(status.toByteArray()).bytes(11, UUID);
    master.send(4, 5, new ProtoWriter().message(1, withUuid));
  }

  @Test
  void launchesTasksOnOffersAndAcknowledgesTheirStatuses() throws Exception {
    subscribe();
    sendOffer("O");
    assertEquals("offer O", scheduler.next());
    assertEquals(Status.DRIVER_RUNNING, driver.launchTasks(Collections.singleton(offer("O")),
        Collections.singleton(task("T"))));
    ProtoReader accept = master.expect(ACCEPT);
    assertEquals("F", accept.message(1).text(1));
    assertEquals("O", accept.message(4).message(1).text(1));
    assertEquals(task("T"), TaskInfo.parseFrom(accept.message(4).message(2).message(2).bytes(1)));
    sendStatus("T", TaskState.TASK_RUNNING);
    assertEquals("status T TASK_RUNNING ", scheduler.next());
    ProtoReader acknowledgement = master.expect(ACKNOWLEDGE).message(8);
    assertEquals("A", acknowledgement.message(1).text(1));
    assertEquals("T", acknowledgement.message(2).text(1));
    assertArrayEquals(UUID, acknowledgement.bytes(3));
  }

  @Test
  void leavesAcknowledgementsToFrameworksThatWantIt() throws Exception {
    driver = new MesosSchedulerDriver(scheduler, FRAMEWORK, master.address.toString(), false);
    subscribe();
    sendStatus("T", TaskState.TASK_RUNNING);
    scheduler.next();
    driver.killTask(task("T").getTaskId());
    master.expect(KILL);
    TaskStatus status =
        TaskStatus.newBuilder().setTaskId(task("T").getTaskId()).setState(TaskState.TASK_RUNNING).build();
    driver.acknowledgeStatusUpdate(TaskStatus.parseFrom(
        new ProtoWriter().fields(status.toByteArray()).bytes(11, UUID).toBytes()));
    assertArrayEquals(UUID, master.expect(ACKNOWLEDGE).message(8).bytes(3));
  }

  @Test
  void refusesExplicitAcknowledgementsIfItMakesThemItself() {
    TaskStatus status =
        TaskStatus.newBuilder().setTaskId(task("T").getTaskId()).setState(TaskState.TASK_RUNNING).build();
    assertThrows(IllegalStateException.class, () -> driver.acknowledgeStatusUpdate(status));
  }

  @Test
  void doesNotAcknowledgeAStatusInWhichTheDriverStops() throws Exception {
    scheduler.onStatus = () -> driver.stop();
    subscribe();
    sendStatus("T", TaskState.TASK_FINISHED);
    master.expect(TEARDOWN);
    assertEquals(Status.DRIVER_STOPPED, driver.join());
    assertFalse(master.hasCalls());
  }

  private static void pause() {
    try {
      Thread.sleep(200);
    } catch (InterruptedException error) {
      throw new AssertionError(error);
    }
  }

  /** A program may exit after `join`. */
  @Test
  void joinWaitsForTheCallbackInWhichTheDriverStops() throws Exception {
    AtomicBoolean isComplete = new AtomicBoolean();
    scheduler.onStatus = () -> {
      driver.stop();
      assertEquals(Status.DRIVER_STOPPED, driver.join());
      pause();
      isComplete.set(true);
    };
    subscribe();
    sendStatus("T", TaskState.TASK_FINISHED);
    Thread.currentThread().interrupt();
    assertEquals(Status.DRIVER_STOPPED, driver.join());
    assertTrue(Thread.interrupted());
    assertTrue(isComplete.get());
  }

  @Test
  void runReturnsAfterTheErrorIsReported() throws Exception {
    master.status = 401;
    scheduler.onError = SchedulerDriverTest::pause;
    assertEquals(Status.DRIVER_ABORTED, driver.run());
    assertEquals(1, scheduler.callbacks.size());
  }

  @Test
  void subscribesAgainWhenTheMasterIsBusy() throws Exception {
    master.status = 429;
    driver.start();
    master.expect(FakeServer.SUBSCRIBE);
    master.status = 200;
    master.accept(subscribed());
    assertEquals("registered F", scheduler.next());
  }

  @Test
  void asksAboutLaunchesThatTheMasterRejects() throws Exception {
    subscribe();
    master.callStatus = 400;
    driver.launchTasks(Collections.singleton(offer("O")), Collections.singleton(task("T")));
    master.expect(ACCEPT);
    master.callStatus = 202;
    // The rejection is handled before the next call is sent.
    driver.killTask(task("T").getTaskId());
    master.expect(KILL);
    master.send(8, 9, new ProtoWriter());
    assertEquals("T", master.expect(RECONCILE).message(9).message(1).message(1).text(1));
  }

  /** Other calls are answered with 202. */
  @Test
  void acceptsTheResponseToAnUpdateOfTheFramework() throws Exception {
    subscribe();
    driver.launchTasks(Collections.singleton(offer("O")), Collections.singleton(task("T")));
    master.expect(ACCEPT);
    master.callStatus = 200;
    driver.updateFramework(FRAMEWORK, Collections.emptyList());
    master.expect(UPDATE_FRAMEWORK);
    // The response is handled before the next call is sent.
    driver.killTask(task("T").getTaskId());
    master.expect(KILL);
    // After a rejection this heartbeat would cause a RECONCILE.
    master.send(8, 9, new ProtoWriter());
    master.send(3, 4, new ProtoWriter().bytes(1, offer("O").toByteArray()));
    assertEquals("rescinded O", scheduler.next());
    driver.reviveOffers();
    master.expect(REVIVE);
  }

  @Test
  void repeatsCallsThatABusyMasterDrops() throws Exception {
    subscribe();
    for (int status : new int[] {429, 503}) {
      master.callStatus = status;
      driver.killTask(task("T" + status).getTaskId());
      master.expect(KILL);
      master.callStatus = 202;
      assertEquals("T" + status, master.expect(KILL).message(6).message(1).text(1));
    }
  }

  @Test
  void abortsWhenItDoesNotUnderstandAnEvent() throws Exception {
    subscribe();
    master.send(2, 3, new ProtoWriter().number(1, 1));
    assertEquals(Status.DRIVER_ABORTED, driver.join());
    assertTrue(scheduler.next().startsWith("error invalid event: "));
  }

  @Test
  void sendsCallsInTheirOrder() throws Exception {
    subscribe();
    for (int i = 0; i < 30; i++) driver.killTask(task("T" + i).getTaskId());
    for (int i = 0; i < 30; i++) assertEquals("T" + i, master.expect(KILL).message(6).message(1).text(1));
  }

  @Test
  void subscribesAgainWithItsIdAndRoles() throws Exception {
    subscribe();
    driver.suppressOffers();
    master.expect(SUPPRESS);
    master.disconnect();
    assertEquals("disconnected", scheduler.next());
    ProtoReader call = master.accept(subscribed());
    assertEquals("F", call.message(1).text(1));
    assertEquals("F", FrameworkInfo.parseFrom(call.message(3).bytes(1)).getId().getValue());
    assertEquals("*", call.message(3).text(2));
    assertEquals("reregistered", scheduler.next());
    driver.reviveOffers();
    master.expect(REVIVE);
  }

  @Test
  void sendsWhatChangedWhileItSubscribed() throws Exception {
    driver.start();
    master.openStream();
    driver.suppressOffers();
    master.send(FakeServer.SUBSCRIBED, 2, subscribed());
    ProtoReader update = master.expect(UPDATE_FRAMEWORK).message(19);
    assertEquals("F", FrameworkInfo.parseFrom(update.bytes(1)).getId().getValue());
    assertEquals("*", update.text(2));
  }

  /** The master ignores such a call, too, but would refuse a subscription with these roles. */
  @Test
  void forgetsSuppressedRolesOfOthers() throws Exception {
    subscribe();
    driver.suppressOffers(Collections.singleton("other"));
    master.expect(SUPPRESS);
    master.disconnect();
    assertFalse(master.accept(subscribed()).message(3).has(2));
  }

  @Test
  void reportsTasksLostThatAreLaunchedWithoutAMaster() throws Exception {
    subscribe();
    master.status = 503;
    master.disconnect();
    assertEquals("disconnected", scheduler.next());
    driver.launchTasks(Collections.singleton(offer("O")), Collections.singleton(task("T")));
    assertEquals("status T TASK_LOST Master disconnected", scheduler.next());
  }

  @Test
  void asksTheNextMasterAboutLaunchesWithoutAStatus() throws Exception {
    subscribe();
    driver.launchTasks(Collections.singleton(offer("O")), Collections.singleton(task("T")));
    master.expect(ACCEPT);
    master.disconnect();
    master.accept(subscribed());
    ProtoReader asked = master.expect(RECONCILE).message(9).message(1);
    assertEquals("T", asked.message(1).text(1));
    assertEquals("A", asked.message(2).text(1));
    sendStatus("T", TaskState.TASK_RUNNING);
    master.expect(ACKNOWLEDGE);
    master.send(8, 9, new ProtoWriter());
    driver.reviveOffers();
    master.expect(REVIVE);
  }

  @Test
  void asksTheNextMasterAboutTasksThatHaveNotEnded() throws Exception {
    subscribe();
    driver.launchTasks(Collections.singleton(offer("O")), Arrays.asList(task("ended"), task("running")));
    master.expect(ACCEPT);
    sendStatus("ended", TaskState.TASK_FINISHED);
    master.expect(ACKNOWLEDGE);
    sendStatus("running", TaskState.TASK_RUNNING);
    master.expect(ACKNOWLEDGE);
    master.disconnect();
    master.accept(subscribed());
    ProtoReader asked = master.expect(RECONCILE).message(9);
    assertEquals(1, asked.all(1).size());
    assertEquals("running", asked.message(1).message(1).text(1));
  }

  @Test
  void abortsWhenTheMasterReportsAnError() throws Exception {
    subscribe();
    master.send(7, 8, new ProtoWriter().text(1, "Framework has been removed"));
    assertEquals(Status.DRIVER_ABORTED, driver.join());
    assertEquals("error Framework has been removed", scheduler.next());
    assertEquals(Status.DRIVER_ABORTED, driver.reviveOffers());
    assertEquals(Status.DRIVER_ABORTED, driver.stop(true));
  }

  /** Otherwise it would take the subscription back from the scheduler that has replaced it. */
  @Test
  void doesNotSubscribeAgainWhileAnErrorWaitsForACallback() throws Exception {
    scheduler.onStatus = () -> {
      for (int i = 0; i < 5; i++) pause();
    };
    subscribe();
    sendStatus("T", TaskState.TASK_RUNNING);
    master.send(7, 8, new ProtoWriter().text(1, "Framework failed over"));
    master.disconnect();
    assertEquals("status T TASK_RUNNING ", scheduler.next());
    assertEquals("error Framework failed over", scheduler.next());
    assertEquals(Status.DRIVER_ABORTED, driver.join());
    assertFalse(master.hasCalls());
  }

  @Test
  void abortsWhenTheMasterRefusesTheSubscription() throws Exception {
    master.status = 403;
    assertEquals(Status.DRIVER_ABORTED, driver.run());
    assertEquals("error " + master.address + " answers SUBSCRIBE with 403: because", scheduler.next());
  }

  @Test
  void abortsAfterAnExceptionAndGivesBackItsOffers() throws Exception {
    scheduler.onStatus = () -> {
      throw new IllegalStateException("thrown by the test");
    };
    subscribe();
    sendOffer("O");
    sendStatus("T", TaskState.TASK_RUNNING);
    assertEquals(Status.DRIVER_ABORTED, driver.join());
    master.expect(SUPPRESS);
    assertEquals("O", master.expect(DECLINE).message(5).message(1).text(1));
    assertEquals(Status.DRIVER_ABORTED, driver.stop());
    master.expect(TEARDOWN);
  }

  @Test
  void followsRedirectsAndSendsCredentials() throws Exception {
    try (FakeServer standby = new FakeServer(2)) {
      standby.status = 307;
      standby.location = "//" + master.address + "/api/v1/scheduler";
      Credential credential = Credential.newBuilder().setPrincipal("user").setSecret("secret").build();
      driver = new MesosSchedulerDriver(scheduler, FRAMEWORK, standby.address.toString(), credential);
      subscribe();
      assertEquals("Basic dXNlcjpzZWNyZXQ=", master.authorization);
    }
  }

  @Test
  void reportsMessagesAndFailures() throws Exception {
    subscribe();
    byte[] executor = ExecutorID.newBuilder().setValue("E").build().toByteArray();
    master.send(5, 6, new ProtoWriter().bytes(1, AGENT.toByteArray()).bytes(2, executor).text(3, "hello"));
    master.send(6, 7, new ProtoWriter().bytes(1, AGENT.toByteArray()).bytes(2, executor).number(3, 9));
    master.send(6, 7, new ProtoWriter().bytes(1, AGENT.toByteArray()));
    master.send(3, 4, new ProtoWriter().bytes(1, offer("O").toByteArray()));
    assertEquals("message E A hello", scheduler.next());
    assertEquals("lost E A 9", scheduler.next());
    assertEquals("lost A", scheduler.next());
    assertEquals("rescinded O", scheduler.next());
  }

  /** spark-shell shows warnings only. */
  @Test
  void warnsOnceThatItCannotConnect() throws Exception {
    BlockingQueue<LogRecord> records = new LinkedBlockingQueue<>();
    Handler handler = new Handler() {
      @Override
      public void publish(LogRecord record) {
        records.add(record);
      }

      @Override
      public void flush() {}

      @Override
      public void close() {}
    };
    HttpDriver.LOG.addHandler(handler);
    try {
      master.close();
      driver.start();
      LogRecord first = records.take();
      String text = new SimpleFormatter().formatMessage(first);
      assertEquals(Level.WARNING, first.getLevel());
      assertTrue(text.startsWith("not connected to Mesos: cannot connect to " + master.address + ": "), text);
      assertEquals(Level.INFO, records.take().getLevel());
    } finally {
      HttpDriver.LOG.removeHandler(handler);
    }
  }

  @Test
  void reportsAnInvalidAddress() throws Exception {
    driver = new MesosSchedulerDriver(scheduler, FRAMEWORK, "http://master:5050/");
    assertEquals(Status.DRIVER_ABORTED, driver.run());
    assertTrue(scheduler.next().contains("is not an address; use HOST:PORT"));
  }
}
