package io.mooring.base;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** The version of Mooring, and the version of etcd that clients see. */
public final class Version {

  /** The etcd release with the same API. It has only digits and dots, since clients parse it. */
  public static final String ETCD = "3.7.1";

  /** The cluster version: the minor release of etcd. */
  public static final String ETCD_CLUSTER = "3.7.0";

  /** The release of Mooring. */
  public static final String MOORING = load();

  /** The previous release, which is the oldest that can share a cluster with this one. */
  public static final String OLDEST_PEER = "0.2.0 build 2009057b";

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
