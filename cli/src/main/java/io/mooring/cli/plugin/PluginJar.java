package io.mooring.cli.plugin;

import io.mooring.api.storage.EngineOption;
import io.mooring.api.storage.EngineProvider;
import io.mooring.base.StartupException;
import io.mooring.member.datadir.Engines;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/**
 * A plug-in jar or class directory, which either declares engines or is a library that an engine
 * uses. This class reads the service declarations itself, because {@link java.util.ServiceLoader}
 * silently skips a corrupt jar and does not name the jar in its errors.
 */
final class PluginJar {

  static final String SERVICE_FILE = "META-INF/services/" + EngineProvider.class.getName();

  /**
   * Valid engine names. They appear in the FORMAT file, in comma-separated lists, and before the
   * dot in an option name.
   */
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9_-]{0,63}");

  private final Path path;
  private final List<String> providerClasses = new ArrayList<>();

  private PluginJar(Path path) {
    this.path = path;
  }

  /** Reads a jar's service declarations without running any of its code. */
  static PluginJar read(Path path) {
    PluginJar jar = new PluginJar(path);
    jar.forEachFile(
        SERVICE_FILE::equals,
        bytes ->
            new String(bytes, StandardCharsets.UTF_8)
                .lines()
                .map(line -> line.replaceFirst("#.*", "").strip())
                .filter(line -> !line.isEmpty())
                .distinct()
                .forEach(jar.providerClasses::add));
    return jar;
  }

  boolean declaresEngines() {
    return !providerClasses.isEmpty();
  }

  URL url() {
    try {
      return path.toUri().toURL();
    } catch (MalformedURLException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Checks this jar's classes and instantiates its providers. A library has none. */
  List<EngineProvider> loadProviders(ClassLoader loader) {
    if (!declaresEngines()) {
      return List.of();
    }
    try {
      forEachFile(name -> name.endsWith(".class"), new LinkCheck(loader)::check);
      List<EngineProvider> providers = new ArrayList<>();
      for (String name : providerClasses) {
        providers.add(validate(create(name, loader)));
      }
      return List.copyOf(providers);
    } catch (StartupException e) {
      throw e;
    } catch (LinkCheck.Mismatch e) {
      throw loadError(String.valueOf(e.getMessage()));
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      throw loadError("cannot be loaded: " + Engines.describe(e));
    }
  }

  private EngineProvider create(String name, ClassLoader loader)
      throws ReflectiveOperationException {
    Class<?> type;
    try {
      type = Class.forName(name, false, loader);
    } catch (ClassNotFoundException e) {
      throw loadError("is missing the class " + name + ", which is listed in " + SERVICE_FILE);
    }
    String origin = Engines.origin(type);
    if (!origin.equals(path.toString())) {
      throw loadError("its engine " + name + " is also in " + origin + "; remove one of them");
    }
    if (!EngineProvider.class.isAssignableFrom(type)) {
      throw loadError(name + " does not implement " + EngineProvider.class.getName());
    }
    try {
      return (EngineProvider) type.getConstructor().newInstance();
    } catch (NoSuchMethodException | IllegalAccessException | InstantiationException e) {
      throw loadError(name + " must be a public class with a public no-argument constructor");
    }
  }

  /**
   * Validates a provider by making the calls that startup will make, so that any error names the
   * jar.
   */
  private EngineProvider validate(EngineProvider provider) {
    String name = provider.name();
    if (name == null || !NAME.matcher(name).matches()) {
      throw loadError(
          "the engine name \"%s\" must consist of 1 to 64 lowercase letters, digits, - and _"
              .formatted(name));
    }
    if (provider.formatVersion() < 0) {
      throw loadError("the engine " + name + " has a negative format version");
    }
    Set<String> options = new HashSet<>();
    for (EngineOption<?> option : provider.supportedOptions()) {
      if (!options.add(option.name())) {
        throw loadError("the engine " + name + " has two options named " + option.name());
      }
    }
    return provider;
  }

  /**
   * Passes the contents of each matching file to an action. In a multi-release jar, reads the
   * versions that this JVM would load.
   */
  private void forEachFile(Predicate<String> nameFilter, Consumer<byte[]> action) {
    try {
      if (Files.isDirectory(path)) {
        forEachInDirectory(nameFilter, action);
      } else {
        forEachInJar(nameFilter, action);
      }
    } catch (ZipException e) {
      throw loadError("is corrupt or not a JAR file: " + e.getMessage());
    } catch (IOException | UncheckedIOException e) {
      throw loadError("cannot be read: " + e);
    }
  }

  private void forEachInDirectory(Predicate<String> nameFilter, Consumer<byte[]> action)
      throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        if (nameFilter.test(path.relativize(file).toString().replace('\\', '/'))) {
          action.accept(Files.readAllBytes(file));
        }
      }
    }
  }

  private void forEachInJar(Predicate<String> nameFilter, Consumer<byte[]> action)
      throws IOException {
    try (JarFile jar = new JarFile(path.toFile(), false, ZipFile.OPEN_READ, Runtime.version())) {
      for (JarEntry entry :
          jar.versionedStream().filter(e -> nameFilter.test(e.getName())).toList()) {
        try (InputStream in = jar.getInputStream(entry)) {
          action.accept(in.readAllBytes());
        }
      }
    }
  }

  StartupException loadError(String reason) {
    return new StartupException(oneLine("plug-in " + path + ": " + reason));
  }

  static String oneLine(String text) {
    return text.replaceAll("\\p{Cc}", "?");
  }
}
