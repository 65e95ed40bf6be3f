package io.mooring.member.datadir;

import io.mooring.api.storage.EngineProvider;
import io.mooring.base.StartException;
import java.util.Collections;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;

/** The storage engines on the class path, by name. */
public final class Engines {

  private final Map<String, EngineProvider> byName = new TreeMap<>();

  private Engines() {
    for (EngineProvider provider :
        ServiceLoader.load(EngineProvider.class, Engines.class.getClassLoader())) {
      byName.put(provider.name(), provider);
    }
  }

  /** Finds all engines. */
  public static Engines find() {
    return new Engines();
  }

  /** The names of the engines, in alphabetical order. */
  public Set<String> names() {
    return Collections.unmodifiableSet(byName.keySet());
  }

  /** Returns the engine with a name. */
  public EngineProvider provider(String name) {
    EngineProvider provider = byName.get(name);
    if (provider == null) {
      throw new StartException("storage-engine: " + name + ": no such engine in this build");
    }
    return provider;
  }
}
