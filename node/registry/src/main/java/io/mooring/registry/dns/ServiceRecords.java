package io.mooring.registry.dns;

import io.mooring.base.BoundedCache;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Service;
import io.mooring.registry.dns.EndpointRecords.Destination;
import io.mooring.registry.json.Fields;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records for one version of a service. Each kind is encoded on first use. Confined to the DNS
 * thread.
 *
 * <p>Unless they are for all regions, the records of each name come from the local instances that
 * match the name, or from all that match it if no local one does.
 */
final class ServiceRecords {

  /**
   * The number of queries after which a sample is redrawn, so that all instances receive traffic.
   */
  private static final int QUERIES_PER_SAMPLE = 100;

  private static final String TAGS = "tags";

  private enum Kind {
    SCHEME,
    TAG,
    TAG_SUFFIX
  }

  private record SubsetName(Object owner, Kind kind, String label) {}

  /** A cached subset. {@code records} is null if the DNS name does not exist. */
  private record Subset(@Nullable EndpointRecords records) {}

  /**
   * Weak, because the records of a service that is not queried can outlive the version that they
   * were built from.
   */
  private final WeakReference<Service> service;

  private final boolean allRegions;
  private final ServedKeys served;
  private final List<String> domain;
  private final RandomGenerator random;
  private final BoundedCache subsets;

  /** Represents this object in cache keys, so that the cache does not retain its main records. */
  private final Object cacheOwner = new Object();

  private @Nullable EndpointRecords main;
  private boolean sampled;
  private int queries;

  /**
   * Creates the holder without encoding any records.
   *
   * @param subsets caches the records for schemes and tags. An instance may have thousands of tags,
   *     so unlike the main records, these are not bounded by the size of the catalog
   */
  ServiceRecords(
      Service service,
      boolean allRegions,
      ServedKeys served,
      List<String> domain,
      RandomGenerator random,
      BoundedCache subsets) {
    this.subsets = subsets;
    this.service = new WeakReference<>(service);
    this.allRegions = allRegions;
    this.served = served;
    this.domain = domain;
    this.random = random;
  }

  /**
   * Returns whether these records are still valid for one more query. If they are a sample, this
   * also counts the query.
   */
  boolean isCurrent(Service newest) {
    return service.refersTo(newest) && !(sampled && ++queries >= QUERIES_PER_SAMPLE);
  }

  /** Returns the records for each instance's main endpoint. */
  EndpointRecords main(Service current) {
    if (main == null) {
      main = Check.present(choose(current, this::findMain), "the main name always exists");
    }
    return main;
  }

  /**
   * Returns the records for the endpoints with the scheme, or null if no instance has such an
   * endpoint.
   */
  @Nullable EndpointRecords withScheme(Service current, String scheme) {
    return subset(
        Kind.SCHEME, scheme, () -> choose(current, among -> findWithScheme(among, scheme)));
  }

  /**
   * Returns the records for the instances with the lowercase tag, or null if no such instance is
   * up.
   */
  @Nullable EndpointRecords withTag(Service current, String tag) {
    return subset(Kind.TAG, tag, () -> choose(current, among -> findWithTag(among, tag)));
  }

  /** Returns false only if no instance that is up has a tag with this lowercase suffix. */
  boolean mayHaveTagEndingIn(Service current, String suffix) {
    return subset(Kind.TAG_SUFFIX, suffix, () -> findTagEndingIn(current, suffix)) != null;
  }

  private @Nullable EndpointRecords subset(
      Kind kind, String label, Supplier<@Nullable EndpointRecords> find) {
    SubsetName name = new SubsetName(cacheOwner, kind, label);
    if (subsets.get(name) instanceof Subset cached) {
      return cached.records;
    }
    EndpointRecords records = find.get();
    subsets.put(
        name, new Subset(records), label.length() + (records == null ? 0 : records.sizeBytes()));
    return records;
  }

  /** Samples the local instances separately, because a sample of all might miss them. */
  private @Nullable EndpointRecords choose(
      Service current, Function<Service, @Nullable EndpointRecords> find) {
    Service local = allRegions ? null : current.local();
    boolean hasRemote = local != null && local.up().size() < current.up().size();
    EndpointRecords near = local != null && hasRemote ? find.apply(local) : null;
    return near == null ? find.apply(current) : near.orElse(() -> find.apply(current));
  }

  private EndpointRecords findMain(Service current) {
    return new EndpointRecords(
        sampleUpInstances(current).stream().map(ServiceRecords::mainDestinationOf).toList(),
        domain);
  }

  private @Nullable EndpointRecords findWithScheme(Service current, String scheme) {
    List<Destination> found = new ArrayList<>();
    for (Instance instance : sampleUpInstances(current)) {
      for (Endpoint endpoint : instance.endpoints()) {
        if (!scheme.isEmpty() && endpoint.scheme().equals(scheme)) {
          found.add(destination(instance, endpoint.ip(), endpoint.host(), endpoint.port()));
        }
      }
    }
    boolean exists = !found.isEmpty() || isLarge(current) || schemes(current).contains(scheme);
    return exists ? new EndpointRecords(found, domain) : null;
  }

  private @Nullable EndpointRecords findWithTag(Service current, String tag) {
    List<Destination> found = new ArrayList<>();
    for (Instance instance : sampleUpInstances(current)) {
      if (tags(instance).anyMatch(tag::equals)) {
        found.add(mainDestinationOf(instance));
      }
    }
    return found.isEmpty() ? null : new EndpointRecords(found, domain);
  }

  /**
   * Returns empty records if a tag with the suffix may exist, otherwise null. A sample of the
   * instances cannot rule out such a tag.
   */
  private @Nullable EndpointRecords findTagEndingIn(Service current, String suffix) {
    boolean found =
        sampleUpInstances(current).stream()
            .anyMatch(instance -> tags(instance).anyMatch(tag -> tag.endsWith(suffix)));
    return found || sampled ? new EndpointRecords(List.of(), domain) : null;
  }

  /**
   * Returns the instance's tags in lowercase. The metadata holds them as a comma-separated string.
   * An API whose tags may contain commas also stores them as an array. In that case, the string is
   * split only if it differs from the joined array.
   */
  private static Stream<String> tags(Instance instance) {
    String joined = instance.metadata().get(TAGS);
    if (joined == null) {
      return Stream.empty();
    }
    List<String> exact = Fields.tolerant(instance.origin().details()).texts(TAGS);
    Stream<String> others =
        joined.equals(String.join(",", exact)) ? Stream.empty() : Stream.of(joined.split(","));
    return Stream.concat(exact.stream(), others).map(tag -> tag.toLowerCase(Locale.ROOT));
  }

  /**
   * Returns whether the service is too large to scan in order to prove that no instance has a
   * scheme.
   */
  private static boolean isLarge(Service current) {
    return current.instances().size() > Limits.DNS_INSTANCES;
  }

  /**
   * Returns the schemes of the exposed instances in any status. The DNS names for these schemes
   * exist even if no instance is up.
   */
  private Set<String> schemes(Service current) {
    Set<String> schemes = new HashSet<>();
    for (var all = current.instances().cursor(); all.next(); ) {
      if (served.includes(all.value())) {
        all.value().endpoints().forEach(endpoint -> schemes.add(endpoint.scheme()));
      }
    }
    schemes.remove("");
    return schemes;
  }

  private static Destination mainDestinationOf(Instance instance) {
    String host = instance.ip() == null ? instance.endpoint().host() : "";
    return destination(instance, instance.ip(), host, instance.port());
  }

  private static Destination destination(
      Instance instance, byte @Nullable [] ip, String host, int port) {
    return new Destination(ip, host, port, instance.priority(), instance.weight());
  }

  /**
   * Returns the instances that are up. If there are more than any response can hold, returns a
   * sample, which bounds how long a change to a very large service can delay other queries.
   */
  private List<Instance> sampleUpInstances(Service current) {
    List<List<Instance>> instancesByRange = served.upInstances(current);
    int step =
        (instancesByRange.stream().mapToInt(List::size).sum() - 1) / Limits.DNS_INSTANCES + 1;
    sampled |= step > 1;
    List<Instance> chosen = new ArrayList<>();
    int next = random.nextInt(step);
    for (List<Instance> rangeInstances : instancesByRange) {
      for (; next < rangeInstances.size(); next += step) {
        chosen.add(rangeInstances.get(next));
      }
      next -= rangeInstances.size();
    }
    return chosen;
  }
}
