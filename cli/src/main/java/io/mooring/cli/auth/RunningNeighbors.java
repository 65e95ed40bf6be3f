package io.mooring.cli.auth;

import io.mooring.api.registry.InstanceRecord;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.catalogue.ServiceName;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.List;
import java.util.stream.Stream;

/**
 * Tells a {@linkplain ServicePermissions service's alias} from a running service that has the same
 * name, but no service role that would identify it.
 */
final class RunningNeighbors {

  /** A service's instances are alike, so a few are enough. */
  private static final int SAMPLED_INSTANCES = 16;

  /** Spring Cloud Consul's default tag for a management port. */
  private static final String MANAGEMENT_TAG = "management";

  private RunningNeighbors() {}

  /**
   * Returns whether an alias has an instance that Spring Cloud Consul would not have registered.
   */
  static boolean isNeighbor(RemoteCluster cluster, ServiceName alias) {
    NamespaceKeys keys = alias.namespace().keys();
    return Stream.of(keys.serving(), keys.standby())
        .map(directory -> Get.prefix(NamespaceKeys.prefix(directory, alias.name())))
        .flatMap(all ->
            cluster.client().blocking().execute(all.limit(SAMPLED_INSTANCES)).keyValues().stream())
        .anyMatch(instance -> !isAlias(alias.name(), instance));
  }

  private static boolean isAlias(String name, KeyValue instance) {
    InstanceRecord record;
    try {
      record = InstanceRecord.parse(instance.value().toString(), /* serving= */ true);
    } catch (IllegalArgumentException otherLayout) {
      return false;
    }
    List<String> tags = List.of(record.metadata().getOrDefault("tags", "").split(",", -1));
    return record.via().equals("consul")
        && (!name.endsWith(ServicePermissions.MANAGEMENT_SUFFIX) || tags.contains(MANAGEMENT_TAG));
  }
}
