package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Faults.Trouble;
import io.mooring.it.registry.model.Http.Reply;
import io.mooring.testkit.ClusterMember;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * How a real client chooses its member. It stays with one URL until that fails, and then tries the
 * others in turn. On a member that hangs, it first waits for its read timeout.
 */
final class Route {

  /** Spring's clients for Eureka wait three minutes. */
  static final int LONG_TIMEOUT_TICKS = 6;

  private final Faults faults;
  private final Door door;
  private final int timeoutTicks;
  private ClusterMember member;
  private int waitedTicks;

  Route(Faults faults, Door door, ClusterMember first) {
    this.faults = faults;
    this.door = door;
    this.timeoutTicks = door == Door.JSON_API ? 0 : LONG_TIMEOUT_TICKS;
    this.member = first;
  }

  ClusterMember member() {
    return member;
  }

  void moveOn() {
    member = faults.after(member, door);
    waitedTicks = 0;
  }

  /** Makes the request of one tick. The result is empty while it hangs. */
  Optional<Reply> send(Function<ClusterMember, Reply> request) {
    if (faults.is(member, Trouble.HUNG) && waitedTicks++ < timeoutTicks) {
      return Optional.empty();
    }
    waitedTicks = 0;
    AtomicReference<Reply> answer = new AtomicReference<>();
    Breach.eventually(() -> {
      for (int tried = 0; tried < faults.members().size(); tried++) {
        if (!faults.is(member, Trouble.HUNG)) {
          Reply reply = request.apply(member);
          answer.set(reply);
          if (reply.status() != 0 && reply.status() < 500) {
            return;
          }
        }
        moveOn();
      }
      throw Breach.ifLasting("G2", "no member serves a client of %s: %s", door, answer.get());
    });
    return Optional.of(answer.get());
  }
}
