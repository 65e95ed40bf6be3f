package io.mooring.member;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The components that startup has opened so far, to be closed in reverse order. Used by one thread
 * at a time.
 */
final class StartedComponents {

  private record Component(String closing, Runnable close) {}

  private final OpenedMember opened;

  /** The components above the {@link MemberCore}, newest first. */
  private final Deque<Component> parts = new ArrayDeque<>();

  StartedComponents(OpenedMember opened) {
    this.opened = opened;
  }

  /** Adds a component. {@code closing} describes its shutdown step in log messages. */
  void add(String closing, Runnable close) {
    parts.push(new Component(closing, close));
  }

  /**
   * Closes everything after a failed startup. Errors while closing are only logged, so that they
   * don't mask the reason why startup failed.
   */
  void undoStart() {
    closeParts(new CloseSequence())
        .then("aborting Raft", opened::abort)
        .then("closing the member", opened::close);
  }

  /** Runs the leadership transfer, and then closes the components and the member. */
  CloseSequence closeAll(Runnable handOver) {
    return closeParts(new CloseSequence().then("transferring leadership", handOver))
        .then("closing the member", opened::close);
  }

  private CloseSequence closeParts(CloseSequence closing) {
    parts.forEach(part -> closing.then(part.closing, part.close));
    return closing;
  }
}
