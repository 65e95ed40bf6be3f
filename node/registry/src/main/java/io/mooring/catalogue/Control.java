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

  /** The heap of this object, its name, the headers of its texts and its places in the tables. */
  private static final int FIXED_BYTES = 400;

  /** Returns the instance to which it applies. */
  public InstanceName name() {
    return new InstanceName(service, id);
  }

  /** Returns its key in the store. */
  public String key() {
    return name().controlKey();
  }

  /** Returns what has an effect, for a namespace that has no memory for the explanation. */
  Control withoutTexts() {
    return new Control(service, id, drain, weight, "", "", "", modRevision);
  }

  /** Estimates its heap. The name and the id are also in its key. */
  public int sizeBytes() {
    int nameChars = service.name().length() + id.length();
    return FIXED_BYTES + 3 * nameChars + 2 * (by.length() + reason.length() + time.length());
  }
}
