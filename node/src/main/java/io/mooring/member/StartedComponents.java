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
  private final Deque<Component> components = new ArrayDeque<>();

  StartedComponents(OpenedMember opened) {
    this.opened = opened;
  }

  /** Adds a component. {@code closing} describes its shutdown step in log messages. */
  void add(String closing, Runnable close) {
    components.push(new Component(closing, close));
  }

  /**
   * Closes everything after a failed startup. Errors while closing are only logged, so that they
   * don't mask the reason why startup failed.
   */
  void abortStartup() {
    closeComponents(new CloseSequence())
        .then("aborting Raft", opened::abort)
        .then("closing the member", opened::close);
  }

  /** Runs the leadership transfer, and then closes the components and the member. */
  CloseSequence closeAll(Runnable leadershipTransfer) {
    return closeComponents(new CloseSequence().then("transferring leadership", leadershipTransfer))
        .then("closing the member", opened::close);
  }

  private CloseSequence closeComponents(CloseSequence closing) {
    components.forEach(component -> closing.then(component.closing, component.close));
    return closing;
  }
}
