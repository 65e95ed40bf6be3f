package io.mooring.apply;

import io.mooring.api.internalpb.Command;
import java.util.Locale;

/**
 * Why a command deleted keys. It is derived from the log entry and is not part of the replicated
 * state, so only a member that applies the entry learns it.
 *
 * @param user who sent the command; empty if no user did, or if authentication is disabled
 */
public record DeleteCause(Kind kind, String user) {

  public static final DeleteCause UNKNOWN = new DeleteCause(Kind.UNKNOWN, "");

  /** The kinds of command that delete keys. */
  public enum Kind {
    LEASE_EXPIRED,
    LEASE_REVOKED,
    DEREGISTERED,
    HEALTH_CHECK,
    KEY_DELETED,
    UNKNOWN;

    /** Returns the name in the catalog API, such as {@code lease-expired}. */
    public String text() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Returns the cause of any deletes that a command makes. */
  static DeleteCause of(Command command) {
    return switch (command.getBodyCase()) {
      case EXPIRE_LEASES -> new DeleteCause(Kind.LEASE_EXPIRED, "");
      case LEASE_REVOKE -> new DeleteCause(Kind.LEASE_REVOKED, command.getUser());
      case DELETE_RANGE -> new DeleteCause(Kind.KEY_DELETED, command.getUser());
      default ->
          switch (command.getPurpose()) {
            case OTHER -> new DeleteCause(Kind.KEY_DELETED, command.getUser());
            case DEREGISTRATION -> new DeleteCause(Kind.DEREGISTERED, command.getUser());
            case HEALTH_CHECK -> new DeleteCause(Kind.HEALTH_CHECK, "");
            case UNSPECIFIED, UNRECOGNIZED -> UNKNOWN;
          };
    };
  }
}
