package io.mooring.it.dialect.consul;

import static org.awaitility.Awaitility.await;

import io.mooring.it.dialect.KnownDifferences;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Sends one sequence of calls to both servers, and fails on a mismatch that is not in the list.
 *
 * <p>Consul's catalog may lag behind its agent, so Consul is asked until it agrees. Mooring's first
 * answer counts, except where it promises an effect only soon: when a check ends a session.
 */
final class Comparison {

  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final Call SESSIONS = Call.get("session/list");

  private static final List<Call> REGISTRY =
      Stream.concat(
              Stream.of("agent/services", "agent/checks", "catalog/nodes", "health/state/any"),
              RegistryCalls.SERVICES.stream().map(name -> "health/service/" + name))
          .map(Call::get)
          .toList();

  private final Server consul;
  private final Server mooring;
  private final KnownDifferences<ConsulDifference> known;
  private final Coverage coverage;
  private final List<String> writes = new ArrayList<>();

  Comparison(
      Server consul, Server mooring, KnownDifferences<ConsulDifference> known, Coverage coverage) {
    this.consul = consul;
    this.mooring = mooring;
    this.known = known;
    this.coverage = coverage;
  }

  /** Compares the answers to a call, and after a write the state that it can have changed. */
  void step(Call call) {
    if (call.isRead()) {
      compareRead(call);
      return;
    }
    writes.add(call.toString());
    requireNone(unexplained(mismatches(call)));
    if (call.path().matches("kv/.*|txn")) {
      compareRead(Server.ALL_KEYS);
    } else if (call.path().startsWith("session/")) {
      compareRead(SESSIONS);
      compareRead(Server.ALL_KEYS);
    } else {
      REGISTRY.forEach(this::compareRead);
      if (sessionCount() > 0) {
        compareEventually(SESSIONS);
        compareEventually(Server.ALL_KEYS);
      }
    }
    consul.endStep();
    mooring.endStep();
  }

  /** Sends a call, and compares nothing. */
  void send(Call call) {
    writes.add(call.toString());
    mismatches(call);
    consul.endStep();
    mooring.endStep();
  }

  /** Waits until Consul's checks have some outputs, and then until Mooring shows the same state. */
  void compareWhenChecksSay(String... outputs) {
    patiently()
        .until(() -> {
          String checks = consul.ask(Call.get("agent/checks")).encode();
          return Stream.of(outputs).allMatch(checks::contains);
        });
    REGISTRY.forEach(this::compareEventually);
  }

  /** Returns all mismatches of a call, and does not look at the state. */
  List<Mismatch> mismatches(Call call) {
    return mismatches(call, mooring.ask(call));
  }

  int sessionCount() {
    return consul.sessionCount();
  }

  private List<Mismatch> mismatches(Call call, JsonObject ours) {
    JsonObject theirs = consul.ask(call);
    if (theirs.getInteger("status") == 200 && ours.getInteger("status") == 200) {
      coverage.add(call);
    }
    return Mismatch.between(call, theirs, ours);
  }

  private void compareRead(Call read) {
    JsonObject ours = mooring.ask(read);
    awaitNone(() -> mismatches(read, ours));
  }

  private void compareEventually(Call read) {
    awaitNone(() -> mismatches(read));
  }

  private void awaitNone(Supplier<List<Mismatch>> mismatches) {
    if (unexplained(mismatches.get()).isEmpty()) {
      return;
    }
    try {
      patiently().until(() -> unexplained(mismatches.get()).isEmpty());
    } catch (ConditionTimeoutException stillDifferent) {
      requireNone(unexplained(mismatches.get()));
    }
  }

  private static ConditionFactory patiently() {
    return await().atMost(PATIENCE).pollInSameThread();
  }

  private List<Mismatch> unexplained(List<Mismatch> mismatches) {
    List<Mismatch> rest = new ArrayList<>();
    for (Mismatch mismatch : mismatches) {
      if (!isConsulsOwnFault(mismatch)) {
        Stream.of(ConsulDifference.values())
            .filter(difference -> difference.explains(mismatch))
            .findFirst()
            .ifPresentOrElse(known::occurred, () -> rest.add(mismatch));
      }
    }
    return rest;
  }

  /** Each server's index is compared with its own earlier one, and only Mooring's must be right. */
  private static boolean isConsulsOwnFault(Mismatch mismatch) {
    return mismatch.consul().text().equals(Server.STUCK_INDEX)
        && mismatch.mooring().text().equals(Server.RIGHT_INDEX);
  }

  private void requireNone(List<Mismatch> mismatches) {
    if (!mismatches.isEmpty()) {
      throw new AssertionError(
          mismatches.stream().map(Mismatch::toString).collect(Collectors.joining("\n"))
              + "\nafter these writes:\n  "
              + String.join("\n  ", writes)
              + "\n");
    }
  }
}
