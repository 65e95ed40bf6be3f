package io.mooring.cli.plugin;

import io.mooring.api.storage.EngineProvider;
import io.mooring.base.StartException;
import io.mooring.member.datadir.Engines;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The engines in the jars of {@link PluginPath}.
 *
 * <p>The jars share one class loader, so an engine's libraries may lie beside it. Its parent is the
 * loader of the program, whose class path thus stays the one that its class archive was made for.
 *
 * <p>A jar that cannot be used ends the command, even if another engine is chosen: whoever has
 * installed it learns of that now, and not at the restart that needs it.
 */
public final class Plugins {

  private static @Nullable Engines engines;

  private Plugins() {}

  /**
   * Returns all engines. The first call loads the plug-ins and adds them to {@link Engines#find}.
   *
   * @throws StartException with one line that names the jar which cannot be used
   */
  public static synchronized Engines engines() {
    if (engines == null) {
      engines = Engines.plugIn(load(PluginPath.of(System.getenv(), PluginPath.defaultDirectory())));
    }
    return engines;
  }

  /** Returns the providers in some jars and directories of classes. Their loader stays open. */
  static List<EngineProvider> load(List<Path> paths) {
    if (paths.isEmpty()) {
      return List.of();
    }
    List<PluginJar> jars = paths.stream().map(PluginJar::read).toList();
    if (jars.stream().noneMatch(PluginJar::declaresEngines)) {
      throw jars.get(0)
          .refuse(
              "declares no engine in "
                  + PluginJar.SERVICES
                  + ", and neither does any other plug-in");
    }
    URL[] urls = jars.stream().map(PluginJar::url).toArray(URL[]::new);
    ClassLoader loader = new URLClassLoader("plug-ins", urls, Plugins.class.getClassLoader());
    List<EngineProvider> providers = new ArrayList<>();
    for (PluginJar jar : jars) {
      providers.addAll(jar.providers(loader));
    }
    return providers;
  }
}
