package io.mooring.client.internal;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.registry.OverrideValue;
import io.mooring.api.registry.Regions;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Exposes parts of the registry's stored format to framework adapters, using only JDK types. An
 * adapter runs with either the plain or the shaded client, so it cannot refer to {@code
 * io.mooring.api}, which the shaded client relocates.
 *
 * <p>Methods that take a namespace throw {@link IllegalArgumentException} if its name is malformed.
 */
public final class AdapterFormat {

  private AdapterFormat() {}

  /** Returns the prefix of a namespace's application properties. */
  public static String configPrefix(String namespace) {
    return new NamespaceKeys(namespace).config();
  }

  /** Returns a namespace's serving prefix and standby prefix, in that order. */
  public static List<String> instancePrefixes(String namespace) {
    NamespaceKeys keys = new NamespaceKeys(namespace);
    return List.of(keys.serving(), keys.standby());
  }

  /** Returns the prefix of a service's marker keys for exactly-once writes. */
  public static String markerPrefix(String namespace, String service) {
    return NamespaceKeys.prefix(new NamespaceKeys(namespace).clients(), service);
  }

  /** Describes the permissions that a client needs to register an instance of a service. */
  public static String describeRegistrationAccess(String namespace, String service) {
    NamespaceKeys keys = new NamespaceKeys(namespace);
    return "read and write %s and %s, and to read %s"
        .formatted(
            NamespaceKeys.prefix(keys.serving(), service),
            NamespaceKeys.prefix(keys.standby(), service),
            NamespaceKeys.prefix(keys.overrides(), service));
  }

  /** Applies {@link Regions#choose} to an adapter's own instance type. */
  public static <T> List<T> chooseByRegion(
      List<T> up, String callerRegion, Function<T, Map<String, String>> metadataOf) {
    return Regions.choose(
        up, callerRegion, it -> metadataOf.apply(it).getOrDefault(Regions.METADATA_KEY, ""));
  }

  /** Returns whether {@code text} is a valid weight. */
  public static boolean isWeight(String text) {
    return OverrideValue.parseWeight(text) > 0;
  }
}
