package io.mooring.member.datadir;

import io.mooring.api.storage.EngineProvider;
import io.mooring.base.StartException;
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

/** The storage engines of this process by name: those on the class path, and plug-ins. */
public final class Engines {

  private static volatile List<EngineProvider> plugins = List.of();

  private final Map<String, EngineProvider> byName = new TreeMap<>();

  private Engines(List<EngineProvider> added) {
    try {
      ServiceLoader.load(EngineProvider.class, Engines.class.getClassLoader()).forEach(this::add);
    } catch (ServiceConfigurationError | LinkageError e) {
      throw new StartException(
          "storage-engine: failed to load an engine from the class path: " + describe(e), e);
    }
    added.forEach(this::add);
  }

  private void add(EngineProvider provider) {
    EngineProvider other = byName.putIfAbsent(provider.name(), provider);
    if (other != null) {
      throw new StartException(
          "%s: the engine name %s is already used by %s"
              .formatted(origin(provider.getClass()), provider.name(), origin(other.getClass())));
    }
  }

  /**
   * Finds all engines.
   *
   * @throws StartException if one cannot be loaded, or two have the same name
   */
  public static Engines find() {
    return new Engines(plugins);
  }

  /**
   * Makes {@link #find} include engines from another class loader. This is for the program that
   * owns the process; another application has its engines on its class path.
   *
   * @return all engines
   * @throws StartException if a name is taken; nothing is added then
   */
  public static Engines plugIn(List<EngineProvider> providers) {
    Engines all = new Engines(providers);
    plugins = List.copyOf(providers);
    return all;
  }

  /** The names of the engines, in alphabetical order. */
  public Set<String> names() {
    return Collections.unmodifiableSet(byName.keySet());
  }

  /** Returns the engine with a name. */
  public EngineProvider provider(String name) {
    EngineProvider provider = byName.get(name);
    if (provider == null) {
      throw new StartException(
          ("storage-engine: %s: no such engine is installed (available: %s); add its jar to the"
                  + " plugins directory or the class path")
              .formatted(name, String.join(", ", names())));
    }
    return provider;
  }

  /**
   * Returns the engine of a start: the one that is set, or else the one that wrote the data
   * directory. Changes no file.
   *
   * @throws ConfigException for an option that the engine does not have, or a bad value
   */
  public ConfiguredEngine configure(NodeConfig config) {
    return configure(MemberFolder.engine(config), config);
  }

  /** Returns an engine with the options of a member; see {@link #configure(NodeConfig)}. */
  public ConfiguredEngine configure(String name, NodeConfig config) {
    EngineProvider provider = provider(name);
    Map<String, String> options = config.disk().engineOptions().valuesFor(provider, byName);
    return new ConfiguredEngine(provider, options, config.disk().syncs());
  }

  /**
   * Returns the engine that reads a store for its conversion. It gets only the options with its
   * name before a dot: the others are meant for the engine of the start.
   *
   * @throws StartException if it is not installed
   */
  public ConfiguredEngine configureFormer(String name, NodeConfig config) {
    EngineProvider provider = byName.get(name);
    if (provider == null) {
      throw new StartException(
          ("storage-engine: converting the store to %s requires its current engine, %s, which is"
                  + " not installed; add its jar to the plugins directory or the class path until"
                  + " the conversion is done")
              .formatted(config.engine(), name));
    }
    Map<String, String> options = config.disk().engineOptions().named().valuesFor(provider, byName);
    return new ConfiguredEngine(provider, options, config.disk().syncs());
  }

  /** Returns the jar or directory from which a class comes; failing that, its name. */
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

  /** Returns one line about a failure of an engine's code, in terms of what an operator can do. */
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

  /** Returns the engine that has written a store, whether or not the settings name another one. */
  public ConfiguredEngine configureStored(String name, NodeConfig config) {
    return MemberFolder.engine(config).equals(name)
        ? configure(config)
        : configureFormer(name, config);
  }
}
