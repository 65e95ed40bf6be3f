package io.mooring.apply;

import io.mooring.api.internalpb.Command;
import java.util.Locale;

/**
 * Why a command deleted keys. It is derived from the log entry and is not part of the replicated
 * state, so only a member that applies the entry learns it.
 *
 * @param user who sent the command; empty if no user did, or if authentication is disabled
 * @param address the IP address of the client that sent the command; empty if unknown
 */
public record DeleteCause(Kind kind, String user, String address) {

  public static final DeleteCause UNKNOWN = new DeleteCause(Kind.UNKNOWN, "", "");

  /** The kinds of command that delete keys. */
  public enum Kind {
    LEASE_EXPIRED,
    LEASE_REVOKED,
    DEREGISTERED,
    REPLACED,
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
    Kind kind = kindOf(command);
    return switch (kind) {
      case UNKNOWN -> UNKNOWN;
      case LEASE_EXPIRED, HEALTH_CHECK -> new DeleteCause(kind, "", "");
      case LEASE_REVOKED, DEREGISTERED, REPLACED, KEY_DELETED ->
          new DeleteCause(kind, command.getUser(), command.getClientAddress());
    };
  }

  private static Kind kindOf(Command command) {
    return switch (command.getBodyCase()) {
      case EXPIRE_LEASES -> Kind.LEASE_EXPIRED;
      case LEASE_REVOKE -> Kind.LEASE_REVOKED;
      case DELETE_RANGE -> Kind.KEY_DELETED;
      default ->
          switch (command.getPurpose()) {
            case OTHER -> Kind.KEY_DELETED;
            case DEREGISTRATION -> Kind.DEREGISTERED;
            case REPLACEMENT -> Kind.REPLACED;
            case HEALTH_CHECK -> Kind.HEALTH_CHECK;
            case UNSPECIFIED, UNRECOGNIZED -> Kind.UNKNOWN;
          };
    };
  }
}
