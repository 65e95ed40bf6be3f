package io.mooring.client.internal;

/** The directories of the registry, for the client and for the members. Each holds NAME/ID. */
public final class RegistryKeys {

  /** The instances that take traffic. */
  public static final String SERVING = "/services/";

  /** What only Mooring reads. */
  public static final String RESERVED = "/mooring/registry/";

  /** The instances that take no traffic; their values have a status. */
  public static final String STANDBY = RESERVED + "standby/";

  /** The operators' drains and weights: see {@link ControlValue}. */
  public static final String CONTROL = RESERVED + "control/";

  private RegistryKeys() {}

  /** Returns the prefix of one service's keys in a directory. */
  public static String prefix(String directory, String name) {
    return directory + name + "/";
  }

  /** Returns the key of an instance in a directory. */
  public static String key(String directory, String name, String id) {
    return prefix(directory, name) + id;
  }
}
