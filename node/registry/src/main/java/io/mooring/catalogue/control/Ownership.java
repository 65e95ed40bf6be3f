package io.mooring.catalogue.control;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.Draft;

/**
 * The one rule for which door may change an instance that exists. A door is named as in {@link
 * io.mooring.catalogue.Origin#via}; an instance whose program writes its own key belongs to none.
 *
 * <pre>
 *   the instance was registered                      replace, remove   change in place
 *   through this door                                yes               yes
 *   otherwise, and no running program keeps it       yes               OTHER_PROTOCOL
 *   otherwise, and a lease or a TTL check is alive   KEPT_BY_PROGRAM   OTHER_PROTOCOL
 * </pre>
 *
 * A running program would register its instance again, so a replacement or a removal would not
 * last. A change in place needs the details of a protocol, which only its own instances have.
 */
public final class Ownership {

  /** The door of the catalogue's own API. */
  public static final String JSON_API = "api";

  /** Refuses a replacement or a removal. Over HTTP it is 409. */
  public static final WireError KEPT_BY_PROGRAM =
      new TransportError(
          Code.ABORTED,
          "mooring: this instance belongs to a running application, which would register it again;"
              + " drain it instead");

  /** Refuses a change in place. */
  public static final WireError OTHER_PROTOCOL =
      new TransportError(
          Code.INVALID_ARGUMENT, "this instance was registered through a different API");

  private Ownership() {}

  static boolean belongsTo(String door, Draft stored) {
    return stored.via().equals(door);
  }

  static boolean belongsToDialect(Draft stored) {
    return !stored.via().isEmpty() && !belongsTo(JSON_API, stored);
  }

  /** Returns whether a member has granted an instance's lease. The JSON API takes the caller's. */
  static boolean hasOwnLease(Draft stored) {
    return stored.leaseId() != 0 && belongsToDialect(stored);
  }

  static void checkMayReplace(String door, Draft stored) {
    if (!belongsTo(door, stored) && isKeptByProgram(stored)) {
      throw KEPT_BY_PROGRAM.exception();
    }
  }

  static void checkMayChange(String door, Draft stored) {
    if (!belongsTo(door, stored)) {
      throw OTHER_PROTOCOL.exception();
    }
  }

  private static boolean isKeptByProgram(Draft stored) {
    return stored.leaseId() != 0
        || stored.checks().stream().anyMatch(check -> check.leaseId() != 0);
  }
}
