package io.mooring.api.registry;

/**
 * What an instance that was registered through the Consul API says about its weight.
 *
 * <p>The default weight is 1 in Consul and 100 everywhere else. An instance that omits its weight
 * has 100, so that it shares traffic equally with instances from other APIs, unless an instance of
 * its service that is up states {@code Weights}. Then it has 1, so that the two keep the ratio that
 * they have in Consul. Readers apply this rule; it is never stored.
 */
public enum ConsulWeight {
  /** The instance comes from another API, or has its weight only in its metadata. */
  NOT_APPLICABLE,
  STATED,
  OMITTED;

  /** Returns the weight of an {@link #OMITTED} instance. */
  public static int ofOmitted(boolean statedByUpInstance) {
    return statedByUpInstance ? 1 : 100;
  }
}
