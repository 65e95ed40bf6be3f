package io.mooring.registry.leader;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.config.CatalogueSettings;
import io.mooring.config.DialectSettings;
import io.mooring.config.DnsSettings;
import io.mooring.config.NodeConfig;
import io.mooring.config.catalogue.Source;
import io.mooring.outage.GuardedPrefix;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The registry settings that all members of a cluster must agree on, in the form in which they are
 * compared. Members of different releases exchange them, so the text of a value must never change,
 * and a setting that only one of two members reports is not compared.
 *
 * @param digests the digest of each value, by flag name. Digests are used because some values
 *     contain passwords.
 * @param inUse whether any setting changes how the registry behaves by default
 */
public record RegistrySettings(Map<String, String> digests, boolean inUse) {

  /**
   * The prefix of the compatibility APIs' listener flags. These are reported only while the
   * listener is enabled, so a missing one counts as a difference.
   */
  private static final String LISTENER_FLAG_PREFIX = "listen-";

  public static RegistrySettings of(NodeConfig config) {
    CatalogueSettings catalogue = config.catalogue();
    NodeConfig.Limits limits = config.limits();
    Map<String, String> values = new HashMap<>();
    values.put("catalogue", Boolean.toString(catalogue.enabled()));
    values.put("catalogue-max-bytes", Long.toString(catalogue.maxBytes()));
    values.put(
        "catalogue-prefixes",
        joinSorted(catalogue.sources().stream().map(it -> it.layout().text() + "=" + it.prefix())));
    values.put(
        "health-check-networks",
        joinSorted(
            catalogue.probedNetworks().stream()
                .map(it -> it.address().getHostAddress() + "/" + it.prefixBits())));
    values.put("lease-expiry-guard", Integer.toString(limits.leaseExpiryGuard()));
    List<GuardedPrefix> rules = limits.guardedPrefixes();
    String prefixes =
        joinSorted(rules.stream().filter(it -> !it.instancesOnly()).map(GuardedPrefix::text));
    values.put("lease-expiry-guard-prefixes", prefixes);
    values.put(
        "instance-expiry-guard", Boolean.toString(rules.containsAll(GuardedPrefix.INSTANCES)));
    config.dialects().forEach(dialect -> addDialect(values, dialect));
    boolean servesDns = config.dns().listen() != null;
    if (servesDns) {
      addDns(values, config.dns());
    }
    values.replaceAll((flag, value) -> UUID.nameUUIDFromBytes(value.getBytes(UTF_8)).toString());
    return new RegistrySettings(
        Map.copyOf(values),
        servesDns
            || !config.dialects().isEmpty()
            || !catalogue.probedNetworks().isEmpty()
            || !catalogue.sources().equals(Source.DEFAULTS)
            || limits.leaseExpiryGuard() > 0
            || !rules.equals(GuardedPrefix.INSTANCES));
  }

  private static void addDialect(Map<String, String> values, DialectSettings dialect) {
    values.put(LISTENER_FLAG_PREFIX + dialect.name(), "on"); // the address differs on each member
    values.put(dialect.name() + "-namespace", dialect.namespace());
    dialect.options().forEach((option, value) -> values.put(dialect.name() + "-" + option, value));
  }

  /** Not every member needs to serve DNS, but those that do must return the same responses. */
  private static void addDns(Map<String, String> values, DnsSettings dns) {
    values.put("dns-domain", String.join(".", dns.domain()));
    values.put("dns-datacenter", dns.datacenter());
    values.put("dns-prefixes", joinSorted(dns.prefixes().stream()));
    values.put("dns-label-owners", joinSorted(dns.labelOwners().stream()));
  }

  private static String joinSorted(Stream<String> entries) {
    return entries.sorted().distinct().collect(Collectors.joining(","));
  }

  JsonObject toJson() {
    return new JsonObject(new HashMap<>(digests));
  }

  /** Returns the sorted names of the flags whose values differ on another member. */
  Set<String> differencesFrom(Map<String, String> others) {
    Set<String> flags = new TreeSet<>(digests.keySet());
    flags.addAll(others.keySet());
    flags.removeIf(flag -> {
      boolean comparable =
          flag.startsWith(LISTENER_FLAG_PREFIX)
              || (digests.containsKey(flag) && others.containsKey(flag));
      return !comparable || Objects.equals(digests.get(flag), others.get(flag));
    });
    return flags;
  }
}
