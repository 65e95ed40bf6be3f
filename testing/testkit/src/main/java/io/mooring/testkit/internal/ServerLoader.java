package io.mooring.testkit.internal;

import io.mooring.testkit.internal.bridge.ClusterControl;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.jspecify.annotations.Nullable;

/**
 * Loads the server and its libraries in isolation from the test's classes. Its parent is the
 * platform class loader, so it sees none of the test's classes, services or configuration files,
 * with two exceptions: it shares the {@code bridge} package, and it defines the {@code server}
 * package from the test kit's class files.
 *
 * <p>All clusters share one loader, which keeps the code warm and loads native libraries only once.
 */
final class ServerLoader extends URLClassLoader {

  private static final String BRIDGE_PACKAGE = "io.mooring.testkit.internal.bridge.";
  private static final String SERVER_PACKAGE = "io.mooring.testkit.internal.server.";

  private static @Nullable ServerLoader instance;

  static {
    registerAsParallelCapable();
  }

  /** Stays open for the life of the JVM. */
  private final JarFile jar;

  private ServerLoader(Path serverJar) throws IOException {
    super("mooring-server", new URL[] {serverJar.toUri().toURL()}, getPlatformClassLoader());
    jar = new JarFile(serverJar.toFile(), false, JarFile.OPEN_READ, Runtime.version());
  }

  /** Returns this JVM's loader. Native libraries are unpacked next to the jar. */
  static synchronized ServerLoader of(Path serverJar) {
    if (instance == null) {
      try {
        ServerLoader loader = new ServerLoader(serverJar);
        loader
            .loadClass(PropertyRedirect.TARGET)
            .getMethod("initialize", Path.class)
            .invoke(null, serverJar.getParent());
        instance = loader;
      } catch (IOException | ReflectiveOperationException e) {
        throw new IllegalStateException("cannot load the server from " + serverJar, e);
      }
    }
    return instance;
  }

  /** Creates the driver for a new cluster. */
  ClusterControl newDriver() {
    try {
      return loadClass(SERVER_PACKAGE + "ClusterDriver")
          .asSubclass(ClusterControl.class)
          .getConstructor()
          .newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot load the test kit's driver", e);
    }
  }

  /**
   * Bypasses the parent for server classes. Class loading dominates the first startup, and the
   * parent would throw an exception for each class.
   */
  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.startsWith("io.") && !name.startsWith("com.google.")) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    if (name.startsWith(BRIDGE_PACKAGE)) {
      return Class.forName(name, false, ServerLoader.class.getClassLoader());
    }
    try (InputStream file = open(name)) {
      if (file == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = file.readAllBytes();
      if (!name.equals(PropertyRedirect.TARGET)) {
        bytes = PropertyRedirect.apply(bytes);
      }
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private @Nullable InputStream open(String className) throws IOException {
    String file = className.replace('.', '/') + ".class";
    if (className.startsWith(SERVER_PACKAGE)) {
      return ServerLoader.class.getResourceAsStream("/" + file);
    }
    JarEntry entry = jar.getJarEntry(file); // cheaper than a URL
    return entry != null ? jar.getInputStream(entry) : getResourceAsStream(file);
  }
}
