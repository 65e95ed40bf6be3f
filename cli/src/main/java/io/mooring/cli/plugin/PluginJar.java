package io.mooring.cli.plugin;

import io.mooring.api.storage.EngineOption;
import io.mooring.api.storage.EngineProvider;
import io.mooring.base.StartException;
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
 * One jar, or one directory of classes, among the plug-ins. It may declare engines, or be a library
 * of one. {@link java.util.ServiceLoader} would pass over a damaged jar in silence, and names no
 * jar in its errors, so this class reads the declarations itself.
 */
final class PluginJar {

  static final String SERVICES = "META-INF/services/" + EngineProvider.class.getName();

  /** Names go into the file FORMAT, into lists with commas, and before the dot of an option. */
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9_-]{0,63}");

  private final Path path;
  private final List<String> providerClasses = new ArrayList<>();

  private PluginJar(Path path) {
    this.path = path;
  }

  /** Reads the declarations of a jar, and runs none of its code. */
  static PluginJar read(Path path) {
    PluginJar jar = new PluginJar(path);
    jar.forEachFile(
        SERVICES::equals,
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

  /** Checks the classes of this jar and creates its providers; a library has none. */
  List<EngineProvider> providers(ClassLoader loader) {
    if (!declaresEngines()) {
      return List.of();
    }
    try {
      forEachFile(name -> name.endsWith(".class"), new LinkCheck(loader)::check);
      List<EngineProvider> providers = new ArrayList<>();
      for (String name : providerClasses) {
        providers.add(checked(create(name, loader)));
      }
      return providers;
    } catch (StartException e) {
      throw e;
    } catch (LinkCheck.Mismatch e) {
      throw refuse(String.valueOf(e.getMessage()));
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      throw refuse("cannot be loaded: " + Engines.describe(e));
    }
  }

  private EngineProvider create(String name, ClassLoader loader)
      throws ReflectiveOperationException {
    Class<?> type;
    try {
      type = Class.forName(name, false, loader);
    } catch (ClassNotFoundException e) {
      throw refuse("is missing the class " + name + ", which is listed in " + SERVICES);
    }
    String origin = Engines.origin(type);
    if (!origin.equals(path.toString())) {
      throw refuse("its engine " + name + " is also in " + origin + "; remove one of them");
    }
    if (!EngineProvider.class.isAssignableFrom(type)) {
      throw refuse(name + " does not implement " + EngineProvider.class.getName());
    }
    try {
      return (EngineProvider) type.getConstructor().newInstance();
    } catch (NoSuchMethodException | IllegalAccessException | InstantiationException e) {
      throw refuse(name + " must be a public class with a public no-argument constructor");
    }
  }

  /** Calls what a start will call, so that a failure there has the name of the jar. */
  private EngineProvider checked(EngineProvider provider) {
    String name = provider.name();
    if (name == null || !NAME.matcher(name).matches()) {
      throw refuse(
          "the engine name \"%s\" must consist of 1 to 64 lowercase letters, digits, - and _"
              .formatted(name));
    }
    if (provider.formatVersion() < 0) {
      throw refuse("the engine " + name + " has a negative format version");
    }
    Set<String> options = new HashSet<>();
    for (EngineOption<?> option : provider.supportedOptions()) {
      if (!options.add(option.name())) {
        throw refuse("the engine " + name + " has two options named " + option.name());
      }
    }
    return provider;
  }

  /** Reads the files with certain names, in the versions that this Java would load. */
  private void forEachFile(Predicate<String> wanted, Consumer<byte[]> action) {
    try {
      if (Files.isDirectory(path)) {
        forEachInDirectory(wanted, action);
      } else {
        forEachInJar(wanted, action);
      }
    } catch (ZipException e) {
      throw refuse("is corrupt or not a JAR file: " + e.getMessage());
    } catch (IOException | UncheckedIOException e) {
      throw refuse("cannot be read: " + e);
    }
  }

  private void forEachInDirectory(Predicate<String> wanted, Consumer<byte[]> action)
      throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        if (wanted.test(path.relativize(file).toString().replace('\\', '/'))) {
          action.accept(Files.readAllBytes(file));
        }
      }
    }
  }

  private void forEachInJar(Predicate<String> wanted, Consumer<byte[]> action) throws IOException {
    try (JarFile jar = new JarFile(path.toFile(), false, ZipFile.OPEN_READ, Runtime.version())) {
      for (JarEntry entry : jar.versionedStream().filter(e -> wanted.test(e.getName())).toList()) {
        try (InputStream in = jar.getInputStream(entry)) {
          action.accept(in.readAllBytes());
        }
      }
    }
  }

  StartException refuse(String reason) {
    return new StartException(oneLine("plug-in " + path + ": " + reason));
  }

  static String oneLine(String text) {
    return text.replaceAll("\\p{Cc}", "?");
  }
}
