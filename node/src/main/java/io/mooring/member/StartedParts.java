package io.mooring.member;

import java.util.ArrayDeque;
import java.util.Deque;

/** What a start has opened so far, to be closed in the opposite order. One thread at a time. */
final class StartedParts {

  private record Part(String closing, Runnable close) {}

  private final OpenedMember opened;

  /** Those above the {@link MemberCore}, the newest first. */
  private final Deque<Part> parts = new ArrayDeque<>();

  StartedParts(OpenedMember opened) {
    this.opened = opened;
  }

  /** Adds a part, with what the log calls its closing. */
  void add(String closing, Runnable close) {
    parts.push(new Part(closing, close));
  }

  /** Failures here are only logged: the caller needs to know why the start has failed. */
  void undoStart() {
    closeParts(new CloseSequence())
        .then("aborting Raft", opened::abort)
        .then("closing the member", opened::close);
  }

  /** Hands over leadership as given, and then closes the parts and the member. */
  CloseSequence closeAll(Runnable handOver) {
    return closeParts(new CloseSequence().then("transferring leadership", handOver))
        .then("closing the member", opened::close);
  }

  private CloseSequence closeParts(CloseSequence closing) {
    parts.forEach(part -> closing.then(part.closing, part.close));
    return closing;
  }
}
