package io.mooring.registry.dns;

import com.google.protobuf.ByteString;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.machine.mvcc.KeyRange;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the instances that DNS may expose: those whose keys are under the configured prefixes, or
 * all instances if no prefix is configured.
 */
final class ServedKeys {

  /** Disjoint, so that no instance is counted twice. */
  private final List<KeyRange> ranges;

  ServedKeys(List<String> configuredPrefixes) {
    List<String> prefixes =
        configuredPrefixes.stream().flatMap(ServedKeys::withStandby).distinct().toList();
    this.ranges =
        prefixes.stream()
            .filter(candidate -> prefixes.stream().noneMatch(other -> isWithin(candidate, other)))
            .map(prefix -> KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix)))
            .toList();
  }

  /**
   * Adds the matching standby prefix. A Java client instance moves to a standby key while it is not
   * up, and its service must keep its DNS names meanwhile.
   */
  private static Stream<String> withStandby(String prefix) {
    Namespace namespace = Namespace.ofKey(prefix);
    String serving = namespace.keys().serving();
    if (!prefix.startsWith(serving) && !serving.startsWith(prefix)) {
      return Stream.of(prefix);
    }
    String rest = prefix.substring(Math.min(prefix.length(), serving.length()));
    return Stream.of(prefix, namespace.keys().standby() + rest);
  }

  private static boolean isWithin(String prefix, String other) {
    return prefix.length() > other.length() && prefix.startsWith(other);
  }

  boolean hasPrefixes() {
    return !ranges.isEmpty();
  }

  boolean includes(@Nullable Instance instance) {
    return instance != null
        && (ranges.isEmpty() || ranges.stream().anyMatch(range -> range.contains(instance.key())));
  }

  /** Returns whether the service has an exposed instance, in any status. */
  boolean includesAnyInstanceOf(Service service) {
    for (KeyRange range : ranges) {
      if (service.instances().count(range.from(), range.to()) > 0) {
        return true;
      }
    }
    return ranges.isEmpty();
  }

  /**
   * Returns the service's exposed instances that are up, as one list per range, without copying
   * them.
   */
  List<List<Instance>> upInstances(Service service) {
    return ranges.isEmpty()
        ? List.of(service.upInstances())
        : ranges.stream().map(service::upInstances).toList();
  }
}
