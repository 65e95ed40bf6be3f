package io.mooring.testkit.internal.server;

import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The system properties as seen by the server and its libraries. Their class loader redirects each
 * property access to the method with the same name in this class. Only the real properties that
 * describe the JVM and the machine are inherited.
 */
public final class PrivateProperties {

  private static final List<String> INHERITED_PREFIXES =
      List.of("java.", "jdk.", "sun.", "os.", "user.", "file.", "line.", "path.", "native.");

  private static final Properties PROPERTIES = new Properties();

  private PrivateProperties() {}

  /**
   * Initializes the properties. Must be called before any server class is loaded.
   *
   * @param temporary the directory where libraries unpack their native code
   */
  public static void initialize(Path temporary) {
    Properties real = System.getProperties();
    for (String name : real.stringPropertyNames()) {
      String value = real.getProperty(name);
      if (value != null && INHERITED_PREFIXES.stream().anyMatch(name::startsWith)) {
        setProperty(name, value);
      }
    }
    for (String name : List.of("java.io.tmpdir", "lmdbjava.extract.dir", "jffi.extract.dir")) {
      setProperty(name, temporary.toString());
    }
    setProperty("slf4j.provider", PrivateProperties.class.getPackageName() + ".LogCapture");
    setProperty("slf4j.internal.verbosity", "WARN");
    // The JDK's NIO transport starts faster than epoll, and the JDK warns about native code.
    setProperty("io.netty.transport.noNative", "true");
    setProperty("io.netty.leakDetection.level", "disabled");
    setProperty("io.netty.jfr.enabled", "false");
    setProperty("vertx.disableDnsResolver", "true");
  }

  public static Properties getProperties() {
    return PROPERTIES;
  }

  public static @Nullable String getProperty(String name) {
    return PROPERTIES.getProperty(name);
  }

  public static @Nullable String getProperty(String name, @Nullable String defaultValue) {
    return PROPERTIES.getProperty(name, defaultValue);
  }

  public static @Nullable String setProperty(String name, String value) {
    return (String) PROPERTIES.setProperty(name, value);
  }

  public static @Nullable String clearProperty(String name) {
    return (String) PROPERTIES.remove(name);
  }

  public static boolean getBoolean(String name) {
    return Boolean.parseBoolean(getProperty(name));
  }

  public static @Nullable Integer getInteger(String name) {
    return getInteger(name, null);
  }

  public static @Nullable Integer getInteger(String name, int defaultValue) {
    return getInteger(name, Integer.valueOf(defaultValue));
  }

  public static @Nullable Integer getInteger(String name, @Nullable Integer defaultValue) {
    try {
      return Integer.decode(PROPERTIES.getProperty(name, ""));
    } catch (NumberFormatException e) {
      return defaultValue;
    }
  }

  public static @Nullable Long getLong(String name) {
    return getLong(name, null);
  }

  public static @Nullable Long getLong(String name, long defaultValue) {
    return getLong(name, Long.valueOf(defaultValue));
  }

  public static @Nullable Long getLong(String name, @Nullable Long defaultValue) {
    try {
      return Long.decode(PROPERTIES.getProperty(name, ""));
    } catch (NumberFormatException e) {
      return defaultValue;
    }
  }
}
