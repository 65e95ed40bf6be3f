package io.mooring.client.internal;

/**
 * An instance as it is stored.
 *
 * @param serving whether its key is in {@link RegistryKeys#SERVING}, and not on standby
 * @param json the value of that key
 */
public record InstanceValue(boolean serving, String json) {

  /** Returns the directory of its key. */
  public String directory() {
    return serving ? RegistryKeys.SERVING : RegistryKeys.STANDBY;
  }

  /** Returns the directory in which it must have no key. */
  public String otherDirectory() {
    return serving ? RegistryKeys.STANDBY : RegistryKeys.SERVING;
  }
}
