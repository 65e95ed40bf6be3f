package io.mooring.config;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The service catalog settings.
 *
 * @param sources the default prefixes, plus those that the operator has added
 * @param maxBytes the catalog's heap limit; 0 for the default share of the member's heap
 * @param probedNetworks the networks that health checks may connect to; empty disables probes
 * @param orphanRetentionNs how long an override is kept after its instance is gone; 0 keeps it
 *     indefinitely
 */
public record CatalogueSettings(
    boolean enabled,
    List<Source> sources,
    long maxBytes,
    List<IpNetwork> probedNetworks,
    long orphanRetentionNs) {

  private static final long MIN_BYTES = 64 << 10;

  /**
   * The layouts allowed for additional prefixes. The Java client's layout is excluded because its
   * prefixes are fixed.
   */
  private static final List<String> LAYOUTS =
      Stream.of(Layout.values()).filter(it -> it != Layout.MOORING).map(Layout::text).toList();

  static CatalogueSettings read(Settings settings) {
    Setting limit = settings.get("catalogue-max-bytes");
    long maxBytes = limit.number(0, Long.MAX_VALUE);
    if (maxBytes > 0 && maxBytes < MIN_BYTES) {
      throw limit.invalid("must be at least 64KiB, or 0 for 1/8 of the heap");
    }
    Setting prefixes = settings.get("catalogue-prefixes");
    return new CatalogueSettings(
        settings.get("catalogue").isTrue(),
        sources(prefixes.list(), prefixes::invalid),
        maxBytes,
        readNetworks(settings),
        settings.get("orphaned-control-retention").durationNs());
  }

  private static List<IpNetwork> readNetworks(Settings settings) {
    Setting setting = settings.get("health-check-networks");
    List<IpNetwork> networks = new ArrayList<>();
    for (String text : setting.list()) {
      IpNetwork network = IpNetwork.parse(text);
      if (network == null) {
        throw setting.invalid("must be networks such as 10.0.0.0/8,fd00::/8");
      }
      networks.add(network);
    }
    if (!networks.isEmpty() && !settings.get("catalogue").isTrue()) {
      throw setting.invalid("requires the service catalog; remove --catalogue=false");
    }
    return List.copyOf(networks);
  }

  /**
   * Returns the default sources, plus one for each {@code LAYOUT=PREFIX} entry.
   *
   * @param reject creates the exception for an invalid entry from a description of the problem
   */
  public static List<Source> sources(
      List<String> entries, Function<String, RuntimeException> reject) {
    List<Source> sources = new ArrayList<>(Source.DEFAULTS);
    for (String entry : entries) {
      Source added = parseSource(entry, reject);
      for (Source other : sources) {
        if (other.prefix().equals(added.prefix()) && other.layout() != added.layout()) {
          throw reject.apply(added.prefix() + " already has the layout " + other.layout().text());
        }
      }
      if (!sources.contains(added)) {
        sources.add(added);
      }
    }
    return List.copyOf(sources);
  }

  private static Source parseSource(String entry, Function<String, RuntimeException> reject) {
    String[] parts = entry.split("=", 2);
    if (parts.length < 2) {
      throw reject.apply("each entry must be LAYOUT=PREFIX, such as go-zero=user.rpc");
    }
    Layout layout = Layout.named(parts[0]);
    if (layout == null || layout == Layout.MOORING) {
      throw reject.apply(
          "a layout must be one of "
              + String.join(", ", LAYOUTS)
              + Suggestions.hint(parts[0], LAYOUTS, ""));
    }
    String prefix = parts[1].endsWith("/") ? parts[1] : parts[1] + "/";
    if (prefix.equals("/") || prefix.endsWith("//")) {
      throw reject.apply("a prefix must end with a name, such as /rpc or user.rpc");
    }
    if (prefix.startsWith(NamespaceKeys.RESERVED)) {
      throw reject.apply(NamespaceKeys.RESERVED + " is reserved for the Java client's registry");
    }
    return new Source(layout, prefix);
  }

  /** Returns the catalog's heap limit on a member with the given resources. */
  public long maxBytes(Resources resources) {
    return maxBytes > 0 ? maxBytes : MemoryUse.CATALOGUE.limitBytes(resources.heapBytes());
  }
}
