package io.mooring.machine;

import io.mooring.api.internalpb.Command;
import org.jspecify.annotations.Nullable;

/**
 * The membership change that a command requests: the part of the command that consensus must know
 * before it is applied. The command's entry is of kind CONFIG, and at most one such entry may be
 * unapplied. The machine decides at apply whether the change takes effect.
 *
 * @param kind what happens to the member
 * @param memberId unsigned
 */
public record MembershipChange(Kind kind, long memberId) {

  /** Kinds of change. */
  public enum Kind {
    /** The member becomes a voter: a new member, or a promoted learner. */
    ADD_VOTER,
    /** The member becomes a learner: it receives the log and does not vote. */
    ADD_LEARNER,
    /** The member is removed. */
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
