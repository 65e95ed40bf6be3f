package io.mooring.base;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** Mooring's version, and the etcd version reported to clients. */
public final class Version {

  /**
   * The etcd release with the same API. It must contain only digits and dots, because clients parse
   * it.
   */
  public static final String ETCD = "3.7.1";

  /** The cluster version, which is etcd's minor release. */
  public static final String ETCD_CLUSTER = "3.7.0";

  public static final String MOORING = load();

  /** The previous release, which is the oldest that can share a cluster with this one. */
  public static final String OLDEST_PEER = "0.4.0 (Git SHA feb8af47)";

  private Version() {}

  private static String load() {
    try (InputStream in = Version.class.getResourceAsStream("version.properties")) {
      Properties properties = new Properties();
      if (in != null) {
        properties.load(in);
      }
      return properties.getProperty("mooring", "unknown");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
