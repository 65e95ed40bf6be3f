package io.mooring.member.datadir;

import io.mooring.api.storage.EngineProvider;
import io.mooring.base.StartupException;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;

/**
 * The storage engines available to this process, by name: those on the class path, and plug-ins.
 */
public final class Engines {

  private static volatile List<EngineProvider> plugins = List.of();

  private final Map<String, EngineProvider> byName = new TreeMap<>();

  private Engines(List<EngineProvider> added) {
    try {
      ServiceLoader.load(EngineProvider.class, Engines.class.getClassLoader()).forEach(this::add);
    } catch (ServiceConfigurationError | LinkageError e) {
      throw new StartupException(
          "storage-engine: failed to load an engine from the class path: " + describe(e), e);
    }
    added.forEach(this::add);
  }

  private void add(EngineProvider provider) {
    EngineProvider other = byName.putIfAbsent(provider.name(), provider);
    if (other != null) {
      throw new StartupException(
          "%s: the engine name %s is already used by %s"
              .formatted(origin(provider.getClass()), provider.name(), origin(other.getClass())));
    }
  }

  /**
   * Finds all engines.
   *
   * @throws StartupException if one cannot be loaded, or two have the same name
   */
  public static Engines find() {
    return new Engines(plugins);
  }

  /**
   * Makes {@link #find} include engines from another class loader. Only for the server or tool that
   * owns the process; an embedding application puts its engines on the class path.
   *
   * @return all engines
   * @throws StartupException if a name is already taken, in which case nothing is added
   */
  public static Engines registerPlugins(List<EngineProvider> providers) {
    Engines all = new Engines(providers);
    plugins = List.copyOf(providers);
    return all;
  }

  /** Returns the engine names in alphabetical order. */
  public Set<String> names() {
    return Collections.unmodifiableSet(byName.keySet());
  }

  /** Returns the engine with the given name. */
  public EngineProvider provider(String name) {
    EngineProvider provider = byName.get(name);
    if (provider == null) {
      throw new StartupException(
          ("storage-engine: %s: no such engine is installed (available: %s); add its jar to the"
                  + " plugins directory or the class path")
              .formatted(name, String.join(", ", names())));
    }
    return provider;
  }

  /**
   * Returns the engine to start with: the configured one, or else the one that wrote the data
   * directory. Modifies no files.
   *
   * @throws ConfigException if an engine option is unknown or has an invalid value
   */
  public ConfiguredEngine configure(NodeConfig config) {
    return configure(MemberFolder.engine(config), config);
  }

  /** Returns the named engine with a member's options; see {@link #configure(NodeConfig)}. */
  public ConfiguredEngine configure(String name, NodeConfig config) {
    EngineProvider provider = provider(name);
    Map<String, String> options = config.disk().engineOptions().valuesFor(provider, byName);
    return new ConfiguredEngine(provider, options, config.disk().syncs());
  }

  /**
   * Returns the source engine for a conversion. It gets only the options that are prefixed with its
   * name and a dot, because the others are meant for the target engine.
   *
   * @throws StartupException if it is not installed
   */
  public ConfiguredEngine configureConversionSource(String name, NodeConfig config) {
    EngineProvider provider = byName.get(name);
    if (provider == null) {
      throw new StartupException(
          ("storage-engine: converting the store to %s requires its current engine, %s, which is"
                  + " not installed; add its jar to the plugins directory or the class path until"
                  + " the conversion is done")
              .formatted(config.engine(), name));
    }
    Map<String, String> options =
        config.disk().engineOptions().engineSpecificOnly().valuesFor(provider, byName);
    return new ConfiguredEngine(provider, options, config.disk().syncs());
  }

  /** Returns the jar or directory that a class was loaded from, or else the class name. */
  public static String origin(Class<?> type) {
    CodeSource source = type.getProtectionDomain().getCodeSource();
    if (source == null || source.getLocation() == null) {
      return type.getName();
    }
    try {
      boolean file = source.getLocation().getProtocol().equals("file");
      return (file ? Path.of(source.getLocation().toURI()) : source.getLocation()).toString();
    } catch (URISyntaxException | IllegalArgumentException e) {
      return source.getLocation().toString();
    }
  }

  /** Describes a failure in an engine's code in one line, in terms that an operator can act on. */
  public static String describe(Throwable failure) {
    Throwable root = failure;
    for (int depth = 0; root.getCause() != null && depth < 16; depth++) {
      root = root.getCause();
    }
    String line =
        root instanceof ClassNotFoundException
            ? "class " + root.getMessage() + " not found; add the jar that contains it"
            : root.toString();
    return line.replaceAll("\\p{Cc}+", " ");
  }

  /** Returns the engine that wrote a store, even if a different one is configured. */
  public ConfiguredEngine configureStored(String name, NodeConfig config) {
    return MemberFolder.engine(config).equals(name)
        ? configure(config)
        : configureConversionSource(name, config);
  }
}
