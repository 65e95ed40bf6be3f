package io.mooring.dialect;

import io.mooring.base.StartupException;
import io.mooring.catalogue.Dependents;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.control.OverrideWriter;
import io.mooring.config.DialectSettings;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.WebApi;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;

/** A compatibility API for another registry's clients, discovered with {@link ServiceLoader}. */
public interface Dialect extends OverrideWriter.Undrainer {

  /** Returns the API's name, which must match the name of its {@link Flags}. */
  String name();

  /** Describes how the API stores sessions and nodes, or returns empty if it has neither. */
  default Optional<Dependents.Format> format() {
    return Optional.empty();
  }

  /**
   * Creates the state that a member's event loops share. Must not open anything that needs closing.
   */
  ApiFactory open(Settings settings);

  /** The member's flag values for this API, and the memory that the API may use. */
  final class Settings {
    private final DialectSettings flags;
    private final HttpMemory memory;

    public Settings(DialectSettings flags, HttpMemory memory) {
      this.flags = flags;
      this.memory = memory;
    }

    /** Returns the namespace for requests that do not specify one. */
    public Namespace namespace() {
      return Namespace.of(flags.namespace());
    }

    /** Returns the value of an option declared in the API's {@link Flags}. */
    public String option(String name) {
      return flags.option(name);
    }

    /** Returns the member's HTTP memory budget, for use with {@link EncodingCache}. */
    public HttpMemory memory() {
      return memory;
    }
  }

  /** Creates the per-loop instances of the API in one member. Thread-safe. */
  @FunctionalInterface
  interface ApiFactory {
    /** Creates the API for a client event loop. Called on that loop. */
    WebApi create(RegistryAccess registry, DialectLoop loop);
  }

  /**
   * Returns the API with the given name.
   *
   * @throws StartupException if the API's flags are on the class path but its implementation is not
   */
  static Dialect named(String name) {
    for (Dialect dialect : ServiceLoader.load(Dialect.class, Dialect.class.getClassLoader())) {
      if (dialect.name().equals(name)) {
        return dialect;
      }
    }
    throw new StartupException(
        "listen-" + name + ": the module for this API is not on the class path");
  }

  /** Returns the {@link #format} of every installed API, including those without a listener. */
  static List<Dependents.Format> formats() {
    return ServiceLoader.load(Dialect.class, Dialect.class.getClassLoader()).stream()
        .flatMap(provider -> provider.get().format().stream())
        .toList();
  }

  /** Returns every installed API by name, including those without a listener. */
  static Map<String, OverrideWriter.Undrainer> undrainers() {
    Map<String, OverrideWriter.Undrainer> all = new HashMap<>();
    for (Dialect dialect : ServiceLoader.load(Dialect.class, Dialect.class.getClassLoader())) {
      all.put(dialect.name(), dialect);
    }
    return Map.copyOf(all);
  }
}
