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
 * Loads the server and its libraries apart from the test's. Its parent is the platform loader, so
 * it sees no class, service or configuration file of the test, with two exceptions: it shares the
 * package {@code bridge}, and it defines the package {@code server} from the kit's class files.
 *
 * <p>All clusters share one loader. That keeps the code warm, and native libraries are loaded once.
 */
final class ServerLoader extends URLClassLoader {

  private static final String BRIDGE = "io.mooring.testkit.internal.bridge.";
  private static final String DRIVER = "io.mooring.testkit.internal.server.";

  private static @Nullable ServerLoader instance;

  static {
    registerAsParallelCapable();
  }

  /** Open as long as the JVM runs. */
  private final JarFile jar;

  private ServerLoader(Path serverJar) throws IOException {
    super("mooring-server", new URL[] {serverJar.toUri().toURL()}, getPlatformClassLoader());
    jar = new JarFile(serverJar.toFile(), false, JarFile.OPEN_READ, Runtime.version());
  }

  /** Returns the loader of this JVM. Native libraries are unpacked beside the jar. */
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

  /** Returns the driver of a new cluster. */
  ClusterControl newDriver() {
    try {
      return loadClass(DRIVER + "ClusterDriver")
          .asSubclass(ClusterControl.class)
          .getConstructor()
          .newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot load the test kit's driver", e);
    }
  }

  /** Most of a first start is class loading, and the parent would throw for each of these. */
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
    if (name.startsWith(BRIDGE)) {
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
    if (className.startsWith(DRIVER)) {
      return ServerLoader.class.getResourceAsStream("/" + file);
    }
    JarEntry entry = jar.getJarEntry(file); // cheaper than a URL
    return entry != null ? jar.getInputStream(entry) : getResourceAsStream(file);
  }
}
