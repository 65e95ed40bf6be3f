package io.mooring.catalogue;

/**
 * What an operator wants of an instance: the content of its control key.
 *
 * @param weight replaces the registered weight; 0 for none
 * @param by who has drained it; may be empty
 * @param reason why; may be empty
 * @param time when, in RFC 3339; may be empty
 */
public record Control(
    ServiceName service,
    String id,
    boolean drain,
    int weight,
    String by,
    String reason,
    String time,
    long modRevision) {

  /** Returns its key in the store. */
  public String key() {
    return new InstanceName(service, id).controlKey();
  }

  /** Estimates the heap of its texts. */
  public int sizeBytes() {
    return 200
        + 2
            * (service.name().length()
                + id.length()
                + by.length()
                + reason.length()
                + time.length());
  }
}
