package io.mooring.catalogue.control;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.InstanceDraft;

/**
 * Decides which API may modify an existing instance. APIs are named as in {@link
 * io.mooring.catalogue.InstanceOrigin#via}. An instance that writes its own key belongs to no API.
 *
 * <pre>
 *  the instance was registered                      replace, remove       modify in place
 *  through this API                                 yes                   yes
 *  another way, and has no lease or live TTL check  yes                   OTHER_API
 *  another way, and has a lease or live TTL check   OWNED_BY_APPLICATION  OTHER_API
 * </pre>
 *
 * A lease or live TTL check implies a running application, which would register its instance again,
 * so a replacement or removal would not last. An in-place modification needs API-specific details,
 * which only that API's own instances have.
 */
public final class InstanceOwnership {

  /** The name of the catalog's own JSON API. */
  public static final String JSON_API = "api";

  /** The error for a rejected replacement or removal. It maps to HTTP 409. */
  public static final WireError OWNED_BY_APPLICATION =
      new TransportError(
          Code.ABORTED,
          "mooring: this instance belongs to a running application, which would register it again;"
              + " drain it instead");

  /** The error for a rejected in-place modification. */
  public static final WireError OTHER_API =
      new TransportError(
          Code.INVALID_ARGUMENT, "this instance was registered through a different API");

  private InstanceOwnership() {}

  static boolean belongsTo(String api, InstanceDraft stored) {
    return stored.via().equals(api);
  }

  static boolean belongsToCompatibilityApi(InstanceDraft stored) {
    return !stored.via().isEmpty() && !belongsTo(JSON_API, stored);
  }

  /**
   * Returns whether a member granted the instance's lease. The JSON API uses the caller's lease
   * instead.
   */
  static boolean hasOwnLease(InstanceDraft stored) {
    return stored.leaseId() != 0 && belongsToCompatibilityApi(stored);
  }

  static void checkMayReplace(String api, InstanceDraft stored) {
    if (!belongsTo(api, stored) && isOwnedByApplication(stored)) {
      throw OWNED_BY_APPLICATION.exception();
    }
  }

  static void checkMayChange(String api, InstanceDraft stored) {
    if (!belongsTo(api, stored)) {
      throw OTHER_API.exception();
    }
  }

  private static boolean isOwnedByApplication(InstanceDraft stored) {
    return stored.leaseId() != 0
        || stored.checks().stream().anyMatch(check -> check.leaseId() != 0);
  }
}
