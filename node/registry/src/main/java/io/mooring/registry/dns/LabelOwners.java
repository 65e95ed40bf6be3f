package io.mooring.registry.dns;

import io.mooring.base.Limits;
import io.mooring.base.StartupException;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.registry.dns.LabelFile.Claim;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which service owns a DNS label, because several service names can map to the same one.
 * Confined to the DNS thread.
 *
 * <p>A service claims its labels when it first appears, and keeps them even while it has no
 * instances. Members see services appear in the same order, so they agree without coordinating.
 *
 * <pre>
 *   claim         on                                      yields to      resolves
 *   firm          a label that equals the name, has its   nothing        always
 *                 checksum, or has been resolved before
 *   provisional   any other label                         a firm claim   while uncontested
 * </pre>
 */
final class LabelOwners {

  private static final Logger LOG = LoggerFactory.getLogger(LabelOwners.class);

  private final LabelFile claims;
  private final DnsMeter meter;
  private final Set<UUID> configured = new HashSet<>();

  /** The services that have instances. */
  private final Map<UUID, ServiceName> present = new HashMap<>();

  /** The services that have a claim but no instances, longest absent first. */
  private final Set<UUID> absent = new LinkedHashSet<>();

  /** For each label, the number of present services that map to it. */
  private final Map<String, Integer> candidateCounts = new HashMap<>();

  private int collisions;

  /**
   * Resumes from the saved claims.
   *
   * @param owners services that own their regular labels regardless of the saved claims; outside
   *     the default namespace, given as {@code /namespaces/NAMESPACE/NAME}
   * @throws StartupException if two of the owners map to the same label
   */
  LabelOwners(LabelFile claims, List<String> owners, DnsMeter meter) {
    this.claims = claims;
    this.meter = meter;
    Set<String> labels = new HashSet<>();
    for (String text : owners) {
      ServiceName name = parseOwner(text);
      String label = DnsLabels.allOf(name).get(0);
      if (configured.add(idOf(name)) && !labels.add(label)) {
        throw new StartupException("dns-label-owners: two services map to the same label " + label);
      }
      Claim claim = new Claim(idOf(name), true);
      claims.put(label, claim);
      claims.put(
          DnsLabels.qualify(name.namespace(), DnsLabels.withUnderscores(name.name())), claim);
    }
    absent.addAll(claims.owners());
  }

  private static ServiceName parseOwner(String text) {
    Namespace namespace = Namespace.ofKey(text);
    return new ServiceName(
        namespace, namespace.isDefault() ? text : text.substring(namespace.root().length() + 1));
  }

  /**
   * Returns a fixed-size ID, because names may be long. Unlike with a CRC, it is infeasible to
   * craft a name that matches an existing name's hash.
   */
  private static UUID idOf(ServiceName name) {
    return UUID.nameUUIDFromBytes(name.key());
  }

  /** Records that a service has gained its first instance, and claims its labels. */
  void onServiceAdded(ServiceName name) {
    UUID id = idOf(name);
    present.put(id, name);
    absent.remove(id);
    String checksummed = DnsLabels.qualify(name.namespace(), DnsLabels.withChecksum(name.name()));
    for (String label : DnsLabels.allOf(name)) {
      boolean firm =
          label.equals(DnsLabels.qualify(name.namespace(), name.name()))
              || label.equals(checksummed);
      Claim earlier = claims.get(label);
      if (earlier == null || (firm && !earlier.firm())) {
        claims.put(label, new Claim(id, firm));
      }
      adjustCandidateCount(label, 1);
      if (earlier != null && !earlier.owner().equals(id)) {
        // Log labels rather than names, which could be used to forge log lines.
        LOG.warn(
            "multiple service names map to DNS label {}; the newest is also available as {}. Use"
                + " --dns-label-owners to choose which one gets the label",
            label,
            checksummed);
      }
    }
  }

  /** Records that a service has lost its last instance. */
  void onServiceRemoved(ServiceName name) {
    UUID id = idOf(name);
    present.remove(id);
    absent.add(id);
    DnsLabels.allOf(name).forEach(label -> adjustCandidateCount(label, -1));
  }

  private void adjustCandidateCount(String label, int change) {
    int before = candidateCounts.getOrDefault(label, 0);
    int after = before + change;
    candidateCounts.compute(label, (same, old) -> after == 0 ? null : after);
    collisions += (after > 1 ? 1 : 0) - (before > 1 ? 1 : 0);
    meter.collisions = collisions;
  }

  /**
   * Returns the service that owns the label, and makes its claim firm. Returns null if the label
   * has no present owner, or if its provisional claim is contested.
   */
  @Nullable ServiceName resolve(String label) {
    Claim claim = claims.get(label);
    ServiceName name = claim == null ? null : present.get(claim.owner());
    if (claim != null && name != null && !claim.firm()) {
      if (candidateCounts.getOrDefault(label, 0) > 1) {
        return null;
      }
      claims.put(label, new Claim(claim.owner(), true));
    }
    return name;
  }

  /** If too many services are absent, releases the labels of those absent the longest. */
  void trim() {
    Set<UUID> forgotten = new HashSet<>();
    for (Iterator<UUID> oldest = absent.iterator(); absent.size() > Limits.DNS_ABSENT_SERVICES; ) {
      forgotten.add(oldest.next());
      oldest.remove();
    }
    forgotten.removeAll(configured);
    if (!forgotten.isEmpty()) {
      claims.removeAllOf(forgotten);
    }
  }
}
