package io.mooring.catalogue;

import io.mooring.client.internal.RegistryKeys;

/**
 * What an operator wants of an instance: the content of its control key.
 *
 * @param weight replaces the registered weight; 0 for none
 * @param by who has drained it; may be empty
 * @param reason why; may be empty
 * @param time when, in RFC 3339; may be empty
 */
public record Control(
    String service,
    String id,
    boolean drain,
    int weight,
    String by,
    String reason,
    String time,
    long modRevision) {

  /** The directory of the control keys, which are {@code NAME/ID} below it. */
  public static final String PREFIX = RegistryKeys.CONTROL;

  /** Returns the control key of an instance. */
  public static String keyOf(String service, String id) {
    return RegistryKeys.key(PREFIX, service, id);
  }

  /** Estimates the heap of its texts. */
  public int sizeBytes() {
    return 200
        + 2 * (service.length() + id.length() + by.length() + reason.length() + time.length());
  }
}
