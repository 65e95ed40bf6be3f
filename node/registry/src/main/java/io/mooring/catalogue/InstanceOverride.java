package io.mooring.catalogue;

/**
 * An operator's override for an instance, decoded from its override key.
 *
 * @param weight replaces the registered weight; 0 for none
 * @param by who drained the instance; may be empty
 * @param reason why it was drained; may be empty
 * @param time when it was drained, in RFC 3339 format; may be empty
 */
public record InstanceOverride(
    ServiceName service,
    String id,
    boolean drain,
    int weight,
    String by,
    String reason,
    String time,
    long modRevision) {

  /** The heap size of this object, its name, its string headers and its table entries. */
  private static final int FIXED_BYTES = 400;

  /** Returns the name of the instance that the override applies to. */
  public InstanceName name() {
    return new InstanceName(service, id);
  }

  /** Returns the override's key in the store. */
  public String key() {
    return name().overrideKey();
  }

  /**
   * Returns a copy without {@code by}, {@code reason} and {@code time}, for a namespace that has no
   * memory left for them.
   */
  InstanceOverride withoutAnnotations() {
    return new InstanceOverride(service, id, drain, weight, "", "", "", modRevision);
  }

  /** Estimates the heap size. The service name and ID are counted again as part of the key. */
  public int sizeBytes() {
    int nameChars = service.name().length() + id.length();
    return FIXED_BYTES + 3 * nameChars + 2 * (by.length() + reason.length() + time.length());
  }
}
