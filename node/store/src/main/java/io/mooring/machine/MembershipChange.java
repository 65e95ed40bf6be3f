package io.mooring.machine;

import io.mooring.api.internalpb.Command;
import org.jspecify.annotations.Nullable;

/**
 * The membership change that a command requests, which Raft must know about before the command is
 * applied. The command's entry has kind CONFIG, and at most one such entry may be unapplied at a
 * time. The state machine decides whether the change takes effect when it applies the entry.
 *
 * @param kind what happens to the member
 * @param memberId unsigned
 */
public record MembershipChange(Kind kind, long memberId) {

  public enum Kind {
    /** Adds a new voting member, or promotes a learner. */
    ADD_VOTER,
    /** Adds a learner, which receives the log but does not vote. */
    ADD_LEARNER,
    REMOVE
  }

  /** Returns the change that a command requests, or null if it requests none. */
  public static @Nullable MembershipChange of(Command command) {
    return switch (command.getBodyCase()) {
      case ADD_MEMBER -> {
        Kind kind = command.getAddMember().getLearner() ? Kind.ADD_LEARNER : Kind.ADD_VOTER;
        yield new MembershipChange(kind, command.getAddMember().getId());
      }
      case PROMOTE_MEMBER ->
          new MembershipChange(Kind.ADD_VOTER, command.getPromoteMember().getId());
      case REMOVE_MEMBER -> new MembershipChange(Kind.REMOVE, command.getRemoveMember().getId());
      default -> null;
    };
  }
}
