package io.mooring.config.catalogue;

import io.mooring.api.registry.NamespaceKeys;
import java.util.List;

/** A key prefix that the catalog follows, and the layout of the keys under it. */
public record Source(Layout layout, String prefix) {

  /** The Java client's instances that are up. Dubbo applications also register here. */
  public static final Source SERVING = new Source(Layout.MOORING, NamespaceKeys.DEFAULT.serving());

  /** The Java client's instances that are not up. */
  public static final Source STANDBY = new Source(Layout.MOORING, NamespaceKeys.DEFAULT.standby());

  /** Operator overrides, which are not instances. */
  public static final Source OVERRIDES =
      new Source(Layout.MOORING, NamespaceKeys.DEFAULT.overrides());

  /** TTL check keys. Only their deletion matters to the catalog. */
  public static final Source ALIVE = new Source(Layout.MOORING, NamespaceKeys.DEFAULT.alive());

  /** The sources that are followed by default. */
  public static final List<Source> DEFAULTS =
      List.of(
          SERVING,
          STANDBY,
          OVERRIDES,
          ALIVE,
          new Source(Layout.KRATOS, "/microservices/"),
          new Source(Layout.GO_MICRO, "/micro/registry/"),
          new Source(Layout.GO_MICRO, "/micro-registry/"),
          new Source(Layout.KITEX, "kitex/registry-etcd/"),
          new Source(Layout.HERTZ, "hertz/registry-etcd/"),
          new Source(Layout.DUBBO, "/dubbo/"),
          new Source(Layout.SKYDNS, "/skydns/"));

  /** Returns whether this source is followed in the given namespace. */
  public boolean isFollowedIn(NamespaceKeys namespace) {
    return namespace.isDefault() || prefix.startsWith("/");
  }

  /**
   * Returns whether instances are identified by address instead of by the end of their key. Dubbo's
   * key contains the start time and go-zero's contains the lease, so with a key-based ID, a drain
   * would not survive a restart of the instance.
   */
  public boolean idIsAddress() {
    return layout == Layout.DUBBO || layout == Layout.GO_ZERO;
  }
}
