package io.mooring.registry.dns;

import io.mooring.base.BoundedCache;
import io.mooring.base.Limits;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Service;
import io.mooring.registry.dns.Records.Destination;
import io.mooring.registry.json.Fields;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The records of one state of a service, each kind encoded when it is first needed. One thread. */
final class ServiceRecords {

  /** Queries after which a sample is drawn anew, so that all instances get traffic. */
  private static final int QUERIES_PER_SAMPLE = 100;

  private static final String TAGS = "tags";

  private enum Kind {
    SCHEME,
    TAG,
    TAG_SUFFIX
  }

  private record SubsetName(Object owner, Kind kind, String label) {}

  /** The records are null if the name does not exist. */
  private record Subset(@Nullable Records records) {}

  /** Weak, since the records of a service that nobody asks for outlive its state. */
  private final WeakReference<Service> service;

  private final ServedKeys served;
  private final List<String> domain;
  private final RandomGenerator random;
  private final BoundedCache subsets;

  /** Stands for this object in the cache, which must not keep its main records on the heap. */
  private final Object cacheOwner = new Object();

  private @Nullable Records main;
  private boolean sampled;
  private int queries;

  /**
   * Creates the records, each kind when it is first asked for.
   *
   * @param subsets keeps those of schemes and tags. An instance may have thousands of tags, so they
   *     are not bounded by the size of the catalogue, as the main records are
   */
  ServiceRecords(
      Service service,
      ServedKeys served,
      List<String> domain,
      RandomGenerator random,
      BoundedCache subsets) {
    this.subsets = subsets;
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
    return subset(Kind.SCHEME, scheme, () -> findWithScheme(current, scheme));
  }

  /** Returns the records of the instances with a tag in lower case; null if none takes traffic. */
  @Nullable Records withTag(Service current, String tag) {
    return subset(Kind.TAG, tag, () -> findWithTag(current, tag));
  }

  /** Returns false only if no instance that takes traffic has a tag with this lowercase suffix. */
  boolean mayHaveTagEndingIn(Service current, String suffix) {
    return subset(Kind.TAG_SUFFIX, suffix, () -> findTagEndingIn(current, suffix)) != null;
  }

  private @Nullable Records subset(Kind kind, String label, Supplier<@Nullable Records> find) {
    SubsetName name = new SubsetName(cacheOwner, kind, label);
    if (subsets.get(name) instanceof Subset cached) {
      return cached.records;
    }
    Records records = find.get();
    subsets.put(
        name, new Subset(records), label.length() + (records == null ? 0 : records.sizeBytes()));
    return records;
  }

  private @Nullable Records findWithScheme(Service current, String scheme) {
    List<Destination> found = new ArrayList<>();
    for (Instance instance : instances(current)) {
      for (Endpoint endpoint : instance.endpoints()) {
        if (!scheme.isEmpty() && endpoint.scheme().equals(scheme)) {
          found.add(destination(instance, endpoint.ip(), endpoint.host(), endpoint.port()));
        }
      }
    }
    boolean exists = !found.isEmpty() || isLarge(current) || schemes(current).contains(scheme);
    return exists ? new Records(found, domain) : null;
  }

  private @Nullable Records findWithTag(Service current, String tag) {
    List<Destination> found = new ArrayList<>();
    for (Instance instance : instances(current)) {
      if (tags(instance).anyMatch(tag::equals)) {
        found.add(mainOf(instance));
      }
    }
    return found.isEmpty() ? null : new Records(found, domain);
  }

  /** Returns no records if there may be such a tag, else null. A sample cannot rule one out. */
  private @Nullable Records findTagEndingIn(Service current, String suffix) {
    boolean found =
        instances(current).stream()
            .anyMatch(instance -> tags(instance).anyMatch(tag -> tag.endsWith(suffix)));
    return found || sampled ? new Records(List.of(), domain) : null;
  }

  /**
   * Returns the tags in lower case. The metadata have them with commas between them. A door whose
   * tags may contain a comma also keeps them as an array; its metadata then count only if they say
   * something else.
   */
  private static Stream<String> tags(Instance instance) {
    String joined = instance.metadata().get(TAGS);
    if (joined == null) {
      return Stream.empty();
    }
    List<String> exact =
        Fields.tolerant(instance.origin().details(), Fields.Names.EXACT).texts(TAGS);
    Stream<String> others =
        joined.equals(String.join(",", exact)) ? Stream.empty() : Stream.of(joined.split(","));
    return Stream.concat(exact.stream(), others).map(tag -> tag.toLowerCase(Locale.ROOT));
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
