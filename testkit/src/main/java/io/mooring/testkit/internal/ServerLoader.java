package io.mooring.testkit.internal;

import io.mooring.testkit.internal.bridge.ClusterControl;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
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

  private ServerLoader(URL serverJar) {
    super("mooring-server", new URL[] {serverJar}, getPlatformClassLoader());
  }

  /** Returns the loader of this JVM. Native libraries are unpacked beside the jar. */
  static synchronized ServerLoader of(Path serverJar) {
    if (instance == null) {
      try {
        ServerLoader loader = new ServerLoader(serverJar.toUri().toURL());
        loader
            .loadClass(PropertyRedirect.TARGET)
            .getMethod("initialize", Path.class)
            .invoke(null, serverJar.getParent());
        instance = loader;
      } catch (MalformedURLException | ReflectiveOperationException e) {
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

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    if (name.startsWith(BRIDGE)) {
      return Class.forName(name, false, ServerLoader.class.getClassLoader());
    }
    String file = name.replace('.', '/') + ".class";
    URL source =
        name.startsWith(DRIVER) ? ServerLoader.class.getResource("/" + file) : findResource(file);
    if (source == null) {
      throw new ClassNotFoundException(name);
    }
    byte[] bytes = read(source);
    if (!name.equals(PropertyRedirect.TARGET)) {
      bytes = PropertyRedirect.apply(bytes);
    }
    return defineClass(name, bytes, 0, bytes.length);
  }

  private static byte[] read(URL source) {
    try (InputStream in = source.openStream()) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("reading " + source, e);
    }
  }
}
