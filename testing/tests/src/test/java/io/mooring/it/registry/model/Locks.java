package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Faults.Trouble;
import io.mooring.it.registry.model.Http.Reply;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.CompletableFuture;

/**
 * Processes that contend for one lock, as {@code consul lock} does. The holder renews its session
 * at one member, and learns of a loss only from a blocking query there. Once it is told, it stops.
 */
final class Locks {

  private static final String KEY = "kv/job";

  /** As in Consul, a session lasts for twice its TTL. */
  private static final String SESSION_TTL = Model.TTL_TICKS * Model.TICK.toSeconds() / 2 + "s";

  /** The lock delay is half a tick. */
  private static final int DELAY_TICKS = 2;

  private static final class Holder {
    final String session;
    final ClusterMember member;
    CompletableFuture<Reply> monitor;

    /** Whether it believes that it has the lock. */
    boolean working = true;

    /** A member that hangs can tell nothing, and takes no renewals. */
    boolean metHungMember;

    Holder(String session, ClusterMember member) {
      this.session = session;
      this.member = member;
    }
  }

  private final Faults faults;

  /** Has the lock in the store; null if it is free. */
  private Holder holder;

  /** Until the lock of a holder that has stopped is free, or the delay of a free one is over. */
  private int ticksLeft;

  Locks(Faults faults) {
    this.faults = faults;
  }

  boolean isHeld() {
    return holder != null && holder.working;
  }

  boolean isAtRest() {
    return isHeld() || (holder == null && ticksLeft <= 0);
  }

  /** Lets a new process try once to get the lock. */
  void contend(ClusterMember member) {
    Http consul = Http.consul(member);
    Reply created = consul.decide("PUT session/create", JsonObject.of("TTL", SESSION_TTL));
    if (!created.isSuccess()) {
      if (faults.isFull()) {
        return;
      }
      throw Breach.of("G1", "a session is refused: %s", created);
    }
    String session = created.object().getString("ID");
    Reply acquired = consul.decide("PUT " + KEY + "?acquire=" + session);
    if (acquired.text().strip().equals("true")) {
      if (isHeld() && !holder.metHungMember && !isTold()) {
        throw Breach.of("G6", "the lock has two holders");
      }
      holder = new Holder(session, member);
      monitorFrom(consul.require("GET " + KEY + "?consistent"));
    } else if (holder == null && ticksLeft <= 0 && !faults.isFull()) {
      throw Breach.of("G3", "the lock is free, and cannot be acquired: %s", acquired);
    } else {
      consul.require("PUT session/destroy/" + session);
    }
  }

  /** Ends the holder's session, which works in a full store, too. */
  void release(ClusterMember member) {
    Reply destroyed = Http.consul(member).decide("PUT session/destroy/" + holder.session);
    if (!destroyed.isSuccess()) {
      throw Breach.of("G3", "the holder cannot end its session: %s", destroyed);
    }
    holder.working = false;
    ticksLeft = 0;
  }

  void crashHolder() {
    holder.working = false;
    ticksLeft = Model.EXPIRY_TICKS;
  }

  /** Takes the answers of the holder's blocking query, and returns whether it has stopped. */
  private boolean isTold() {
    if (holder.working && holder.monitor.isDone()) {
      Reply reply = holder.monitor.join();
      if (reply.isSuccess() && sessionIn(reply).equals(holder.session)) {
        monitorFrom(reply);
      } else {
        crashHolder();
      }
    }
    return !holder.working;
  }

  private void monitorFrom(Reply last) {
    holder.monitor = Http.consul(holder.member).block(KEY + "?consistent&index=" + last.index());
  }

  private static String sessionIn(Reply reply) {
    return reply.status() == 404 ? "" : reply.objects().get(0).getString("Session", "");
  }

  /** Checks, before any time passes, that a holder whose member has no leader is told. */
  void checkHolderIsTold() {
    if (!isHeld() || faults.isConnected(holder.member)) {
      return;
    }
    if (faults.is(holder.member, Trouble.HUNG)) {
      holder.metHungMember = true;
      return;
    }
    Breach.eventually(() -> {
      if (!isTold()) {
        throw Breach.ifLasting("G6", "the holder at %s is not told of its loss", holder.member);
      }
    });
  }

  void renew() {
    if (isHeld() && faults.isConnected(holder.member) && !isTold()) {
      Reply renewed = Http.consul(holder.member).decide("PUT session/renew/" + holder.session);
      if (!renewed.isSuccess() && !holder.metHungMember) {
        throw Breach.of("G2", "the holder runs, and its renewal gets %s", renewed);
      }
    }
  }

  void tick(Model.Conditions conditions) {
    if (conditions.newLeader() && !isAtRest()) {
      ticksLeft = Model.EXPIRY_TICKS;
    } else {
      ticksLeft--;
    }
    renew();
  }

  /** Compares the lock in the store with what its holder believes. */
  void check() {
    if (holder == null) {
      return;
    }
    Reply stored = Http.consul(faults.usable().get(0)).decide("GET " + KEY + "?consistent");
    if (!stored.isSuccess() && stored.status() != 404) {
      throw Breach.ifLasting("G5", "the lock cannot be read: %s", stored);
    }
    if (sessionIn(stored).equals(holder.session)) {
      if (!holder.working && ticksLeft <= 0) {
        throw Breach.ifLasting("G3", "a holder that has stopped keeps its lock");
      }
      return;
    }
    if (holder.working && !holder.metHungMember) {
      throw Breach.of("G2", "the holder runs, and has lost its lock");
    }
    if (!faults.is(holder.member, Trouble.HUNG) && !isTold()) {
      throw Breach.ifLasting("G6", "the holder at %s is not told of its loss", holder.member);
    }
    holder = null;
    ticksLeft = DELAY_TICKS;
  }
}
