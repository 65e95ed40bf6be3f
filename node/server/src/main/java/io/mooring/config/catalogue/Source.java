package io.mooring.config.catalogue;

import io.mooring.client.internal.NamespaceKeys;
import java.util.List;

/** A prefix that the catalogue follows, and the layout of the keys under it. */
public record Source(Layout layout, String prefix) {

  /** The instances of the Java client that are up. Dubbo's applications register here too. */
  public static final Source SERVING = new Source(Layout.MOORING, NamespaceKeys.DEFAULT.serving());

  /** The instances of the Java client that are not up. */
  public static final Source STANDBY = new Source(Layout.MOORING, NamespaceKeys.DEFAULT.standby());

  /** The operators' control keys, which are no instances. */
  public static final Source CONTROL = new Source(Layout.MOORING, NamespaceKeys.DEFAULT.control());

  /** The keys of TTL checks, of which only the end matters. */
  public static final Source ALIVE = new Source(Layout.MOORING, NamespaceKeys.DEFAULT.alive());

  /** What is followed without any setting. */
  public static final List<Source> DEFAULTS =
      List.of(
          SERVING,
          STANDBY,
          CONTROL,
          ALIVE,
          new Source(Layout.KRATOS, "/microservices/"),
          new Source(Layout.GO_MICRO, "/micro/registry/"),
          new Source(Layout.GO_MICRO, "/micro-registry/"),
          new Source(Layout.KITEX, "kitex/registry-etcd/"),
          new Source(Layout.HERTZ, "hertz/registry-etcd/"),
          new Source(Layout.DUBBO, "/dubbo/"),
          new Source(Layout.SKYDNS, "/skydns/"));

  /** Returns whether it is also followed below the root of a namespace. */
  public boolean isIn(NamespaceKeys namespace) {
    return namespace.isDefault() || prefix.startsWith("/");
  }

  /**
   * Returns whether instances are known by their address, and not by the end of their key. That of
   * Dubbo has the time of its start, and that of go-zero its lease, so a drain would not last.
   */
  public boolean idIsAddress() {
    return layout == Layout.DUBBO || layout == Layout.GO_ZERO;
  }
}
