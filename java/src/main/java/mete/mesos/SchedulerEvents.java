package mete.mesos;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.mesos.Protos.ExecutorID;
import org.apache.mesos.Protos.FrameworkID;
import org.apache.mesos.Protos.MasterInfo;
import org.apache.mesos.Protos.Offer;
import org.apache.mesos.Protos.OfferID;
import org.apache.mesos.Protos.SlaveID;
import org.apache.mesos.Protos.TaskStatus;
import org.apache.mesos.Scheduler;

/** Translates events of the scheduler API into callbacks of the framework. */
final class SchedulerEvents {
  private final HttpSchedulerDriver driver;
  private final Scheduler scheduler;
  private boolean wasRegistered;
  /** Offers that the framework has not answered. */
  private final Set<OfferID> heldOffers = new LinkedHashSet<>();

  SchedulerEvents(HttpSchedulerDriver driver, Scheduler scheduler) {
    this.driver = driver;
    this.scheduler = scheduler;
  }

  void handle(ProtoReader event) throws IOException {
    switch ((int) event.number(1)) {
      case 1: subscribed(event.message(2)); break;
      case 2: offers(event.message(3).all(1)); break;
      case 3: rescinded(OfferID.parseFrom(event.message(4).bytes(1))); break;
      case 4: statusUpdate(TaskStatus.parseFrom(event.message(5).bytes(1))); break;
      case 5: message(event.message(6)); break;
      case 6: failure(event.message(7)); break;
      case 7: driver.failNow(event.message(8).text(1)); break;
      case 8: driver.reconcileDoubtful(); break;
      default: // Inverse offers and operations are unknown to this API.
    }
  }

  private void subscribed(ProtoReader body) throws IOException {
    FrameworkID id = FrameworkID.parseFrom(body.bytes(1));
    MasterInfo master = MasterInfo.parseFrom(body.bytes(3));
    driver.sendChanges();
    driver.call(() -> {
      if (wasRegistered) scheduler.reregistered(driver, master);
      else scheduler.registered(driver, id, master);
    });
    wasRegistered = true;
    driver.reconcileDoubtful();
  }

  private void offers(List<byte[]> encoded) throws IOException {
    List<Offer> offers = new ArrayList<>();
    for (byte[] offer : encoded) offers.add(Offer.parseFrom(offer));
    synchronized (heldOffers) {
      for (Offer offer : offers) heldOffers.add(offer.getId());
    }
    driver.call(() -> scheduler.resourceOffers(driver, offers));
    if (!driver.isRunning()) declineHeldOffers();
  }

  private void rescinded(OfferID offer) {
    synchronized (heldOffers) {
      heldOffers.remove(offer);
    }
    driver.call(() -> scheduler.offerRescinded(driver, offer));
  }

  void answered(Collection<OfferID> offers) {
    synchronized (heldOffers) {
      heldOffers.removeAll(offers);
    }
  }

  /** Returns what an aborted framework holds. */
  void declineHeldOffers() {
    synchronized (heldOffers) {
      if (!heldOffers.isEmpty()) driver.decline(heldOffers);
      heldOffers.clear();
    }
  }

  void statusUpdate(TaskStatus status) {
    driver.hasStatus(status);
    driver.call(() -> {
      scheduler.statusUpdate(driver, status);
      driver.handled(status);
    });
  }

  private void message(ProtoReader body) throws IOException {
    SlaveID agent = SlaveID.parseFrom(body.bytes(1));
    ExecutorID executor = ExecutorID.parseFrom(body.bytes(2));
    driver.call(() -> scheduler.frameworkMessage(driver, executor, agent, body.bytes(3)));
  }

  /** FAILURE: an executor has ended, or an agent is lost. */
  private void failure(ProtoReader body) throws IOException {
    SlaveID agent = SlaveID.parseFrom(body.bytes(1));
    if (body.has(2)) {
      ExecutorID executor = ExecutorID.parseFrom(body.bytes(2));
      driver.call(() -> scheduler.executorLost(driver, executor, agent, (int) body.number(3)));
    } else {
      driver.call(() -> scheduler.slaveLost(driver, agent));
    }
  }

  void disconnected() {
    synchronized (heldOffers) {
      heldOffers.clear();
    }
    scheduler.disconnected(driver);
  }

  void error(String message) {
    scheduler.error(driver, message);
  }
}
