package io.mooring.registry.dns;

import io.mooring.base.Limits;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Service;
import io.mooring.registry.dns.Records.Destination;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The records of one state of a service, each kind encoded when it is first needed. One thread. */
final class ServiceRecords {

  /** Queries after which a sample is drawn anew, so that all instances get traffic. */
  private static final int QUERIES_PER_SAMPLE = 100;

  /** Weak, since the records of a service that nobody asks for outlive its state. */
  private final WeakReference<Service> service;

  private final ServedKeys served;
  private final List<String> domain;
  private final RandomGenerator random;
  private @Nullable Records main;
  private @Nullable Map<String, Records> byScheme;
  private @Nullable Map<String, List<Destination>> byTag;
  private final Map<String, Records> encodedTags = new HashMap<>();
  private boolean sampled;
  private int queries;

  ServiceRecords(Service service, ServedKeys served, List<String> domain, RandomGenerator random) {
    this.service = new WeakReference<>(service);
    this.served = served;
    this.domain = domain;
    this.random = random;
  }

  /** Returns whether these records serve for one more query. */
  boolean isCurrent(Service newest) {
    return service.refersTo(newest) && !(sampled && ++queries >= QUERIES_PER_SAMPLE);
  }

  /** Returns the records of each instance's main endpoint. */
  Records main(Service current) {
    if (main == null) {
      main = new Records(instances(current).stream().map(ServiceRecords::mainOf).toList(), domain);
    }
    return main;
  }

  /** Returns the records of the endpoints with a scheme; null if no instance has one. */
  @Nullable Records withScheme(Service current, String scheme) {
    if (byScheme == null) {
      Map<String, List<Destination>> grouped = new HashMap<>();
      for (Instance instance : instances(current)) {
        for (Endpoint endpoint : instance.endpoints()) {
          if (!endpoint.scheme().isEmpty()) {
            grouped
                .computeIfAbsent(endpoint.scheme(), any -> new ArrayList<>())
                .add(destination(instance, endpoint.ip(), endpoint.host(), endpoint.port()));
          }
        }
      }
      Map<String, Records> encoded = new HashMap<>();
      if (!isLarge(current)) {
        schemes(current).forEach(name -> grouped.putIfAbsent(name, List.of()));
      }
      grouped.forEach((name, destinations) -> encoded.put(name, new Records(destinations, domain)));
      byScheme = encoded;
    }
    Records records = byScheme.get(scheme);
    return records == null && isLarge(current) ? new Records(List.of(), domain) : records;
  }

  /** Returns the records of the instances with a tag in lower case; null if none takes traffic. */
  @Nullable Records withTag(Service current, String tag) {
    if (byTag == null) {
      byTag = new HashMap<>();
      for (Instance instance : instances(current)) {
        String tags = instance.metadata().getOrDefault("tags", "").toLowerCase(Locale.ROOT);
        for (String one : Set.copyOf(List.of(tags.split(",")))) {
          byTag.computeIfAbsent(one, any -> new ArrayList<>()).add(mainOf(instance));
        }
      }
    }
    List<Destination> found = byTag.get(tag);
    return found == null
        ? null
        : encodedTags.computeIfAbsent(tag, any -> new Records(found, domain));
  }

  /** Whether it takes too long to prove that no instance has a scheme. */
  private static boolean isLarge(Service current) {
    return current.instances().size() > Limits.DNS_INSTANCES;
  }

  /** Returns the schemes of the instances of any status, whose names exist. */
  private Set<String> schemes(Service current) {
    Set<String> schemes = new HashSet<>();
    for (var all = current.instances().cursor(); all.next(); ) {
      if (served.include(all.value())) {
        all.value().endpoints().forEach(endpoint -> schemes.add(endpoint.scheme()));
      }
    }
    schemes.remove("");
    return schemes;
  }

  private static Destination mainOf(Instance instance) {
    String host = instance.ip() == null ? instance.endpoint().host() : "";
    return destination(instance, instance.ip(), host, instance.port());
  }

  private static Destination destination(
      Instance instance, byte @Nullable [] ip, String host, int port) {
    return new Destination(ip, host, port, instance.priority(), instance.weight());
  }

  /**
   * Returns the instances that take traffic. Of more than any response holds it returns a sample,
   * which bounds the time that a change of a very large service takes from other queries.
   */
  private List<Instance> instances(Service current) {
    List<List<Instance>> parts = served.upInstances(current);
    int step = (parts.stream().mapToInt(List::size).sum() - 1) / Limits.DNS_INSTANCES + 1;
    sampled = step > 1;
    List<Instance> chosen = new ArrayList<>();
    int next = random.nextInt(step);
    for (List<Instance> part : parts) {
      for (; next < part.size(); next += step) {
        chosen.add(part.get(next));
      }
      next -= part.size();
    }
    return chosen;
  }
}
