package io.mooring.registry.dns;

import io.mooring.base.Check;
import io.mooring.base.StartupException;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which service owns a DNS label, because several service names can map to the same one.
 * Confined to the DNS thread.
 *
 * <p>The owner depends only on the flags and on which services have instances now. It must not
 * depend on the order in which they appeared, or on earlier queries, because a member that has
 * restarted or installed a Raft snapshot knows neither. A label belongs to its configured owner,
 * even while that has no instances, and otherwise to the service with the strongest {@link Claim}.
 * If that is a tie, it belongs to none: any choice could send traffic to the wrong service.
 */
final class LabelOwners {

  private static final Logger LOG = LoggerFactory.getLogger(LabelOwners.class);

  /** How a label relates to a service's name, strongest first. */
  private enum Claim {
    /** The checksum label, which is the fallback of a service that loses its other labels. */
    CHECKSUM,
    /** The name itself. */
    EXACT,
    /** The name with some characters replaced or removed. */
    DERIVED
  }

  private record Candidate(Claim claim, ServiceName service) {

    /** A label includes its namespace, so the name is enough to tell its candidates apart. */
    static final Comparator<Candidate> STRONGEST_FIRST =
        Comparator.comparing(Candidate::claim).thenComparing(it -> it.service.name());

    static Candidate of(ServiceName service, String label) {
      if (label.equals(checksumLabelOf(service))) {
        return new Candidate(Claim.CHECKSUM, service);
      }
      boolean exact = label.equals(DnsLabels.qualify(service.namespace(), service.name()));
      return new Candidate(exact ? Claim.EXACT : Claim.DERIVED, service);
    }
  }

  private final DnsMeter meter;
  private final Map<String, ServiceName> configured = new HashMap<>();

  /** For each label, the services that have instances and map to it. */
  private final Map<String, TreeSet<Candidate>> candidates = new HashMap<>();

  private int collisions;

  /**
   * Starts without any services.
   *
   * @param owners services that always own their regular labels; outside the default namespace,
   *     given as {@code /namespaces/NAMESPACE/NAME}
   * @throws StartupException if two of the owners map to the same label
   */
  LabelOwners(List<String> owners, DnsMeter meter) {
    this.meter = meter;
    for (String text : owners) {
      ServiceName name = parseOwner(text);
      String label = DnsLabels.allOf(name).get(0);
      ServiceName other = configured.put(label, name);
      if (other != null && !other.equals(name)) {
        throw new StartupException("dns-label-owners: two services map to the same label " + label);
      }
      configured.put(
          DnsLabels.qualify(name.namespace(), DnsLabels.withUnderscores(name.name())), name);
    }
  }

  private static ServiceName parseOwner(String text) {
    Namespace namespace = Namespace.ofKey(text);
    return new ServiceName(
        namespace, namespace.isDefault() ? text : text.substring(namespace.root().length() + 1));
  }

  private static String checksumLabelOf(ServiceName service) {
    return DnsLabels.qualify(service.namespace(), DnsLabels.withChecksum(service.name()));
  }

  /** Records that a service has gained its first instance. */
  void onServiceAdded(ServiceName name) {
    for (String label : DnsLabels.allOf(name)) {
      TreeSet<Candidate> all =
          candidates.computeIfAbsent(label, _ -> new TreeSet<>(Candidate.STRONGEST_FIRST));
      all.add(Candidate.of(name, label));
      if (all.size() == 2) {
        meter.collisions = ++collisions;
        // Log labels rather than names, which could be used to forge log lines.
        LOG.warn(
            "multiple service names map to DNS label {}; they are also available as {} and {}. Use"
                + " --dns-label-owners to choose which one gets the label",
            label,
            checksumLabelOf(all.first().service),
            checksumLabelOf(all.last().service));
      }
    }
  }

  /** Records that a service has lost its last instance. */
  void onServiceRemoved(ServiceName name) {
    for (String label : DnsLabels.allOf(name)) {
      TreeSet<Candidate> all = Check.present(candidates.get(label), "the service was never added");
      all.remove(Candidate.of(name, label));
      if (all.isEmpty()) {
        candidates.remove(label);
      } else if (all.size() == 1) {
        meter.collisions = --collisions;
      }
    }
  }

  /**
   * Returns the label's owner, or null if it has none. A configured owner may have no instances.
   *
   * @param hasVanished tests for a service that is having an outage, on which all members agree.
   *     Its name does not pass to another service, which would get its callers' traffic
   */
  @Nullable ServiceName resolve(String label, Predicate<ServiceName> hasVanished) {
    ServiceName chosen = configured.get(label);
    TreeSet<Candidate> all = candidates.get(label);
    if (chosen != null || all == null) {
      return chosen;
    }
    Candidate strongest = all.first();
    if (strongest.claim == Claim.DERIVED
        && hasVanished.test(
            new ServiceName(strongest.service.namespace(), label.split("\\.", 2)[0]))) {
      return null;
    }
    Candidate next = all.size() == 1 ? null : all.higher(strongest);
    return next != null && next.claim == strongest.claim ? null : strongest.service;
  }
}
