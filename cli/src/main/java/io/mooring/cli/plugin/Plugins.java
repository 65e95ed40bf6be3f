package io.mooring.cli.plugin;

import io.mooring.api.storage.EngineProvider;
import io.mooring.base.StartupException;
import io.mooring.member.datadir.Engines;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loads the engines from the jars that {@link PluginPath} finds.
 *
 * <p>The jars share one class loader, so an engine's libraries can be installed alongside it. That
 * loader is a child of the application class loader, so the class path still matches the JVM's
 * class data sharing (CDS) archive.
 *
 * <p>An unusable jar fails the command even if a different engine is selected. The operator then
 * finds out immediately, rather than at the restart that needs the jar.
 */
public final class Plugins {

  private static @Nullable Engines engines;

  private Plugins() {}

  /**
   * Returns all engines. The first call loads the plug-ins and adds them to {@link Engines#find}.
   *
   * @throws StartupException if a jar is unusable; the one-line message names it
   */
  public static synchronized Engines engines() {
    if (engines == null) {
      engines =
          Engines.registerPlugins(
              load(PluginPath.of(System.getenv(), PluginPath.defaultDirectory())));
    }
    return engines;
  }

  /**
   * Returns the providers in the given jars and class directories. Their class loader stays open.
   */
  static List<EngineProvider> load(List<Path> paths) {
    if (paths.isEmpty()) {
      return List.of();
    }
    List<PluginJar> jars = paths.stream().map(PluginJar::read).toList();
    if (jars.stream().noneMatch(PluginJar::declaresEngines)) {
      throw jars.get(0)
          .loadError(
              "declares no engine in "
                  + PluginJar.SERVICE_FILE
                  + ", and neither does any other plug-in");
    }
    URL[] urls = jars.stream().map(PluginJar::url).toArray(URL[]::new);
    ClassLoader loader = new URLClassLoader("plug-ins", urls, Plugins.class.getClassLoader());
    List<EngineProvider> providers = new ArrayList<>();
    for (PluginJar jar : jars) {
      providers.addAll(jar.loadProviders(loader));
    }
    return List.copyOf(providers);
  }
}
