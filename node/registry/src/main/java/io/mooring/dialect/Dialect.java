package io.mooring.dialect;

import io.mooring.base.StartException;
import io.mooring.catalogue.Dependents;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.control.ControlKeys;
import io.mooring.config.DialectSettings;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.WebApi;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;

/** The protocol of another registry, found by {@link ServiceLoader}. */
public interface Dialect extends ControlKeys.Undrainer {

  /** Returns the same word as its {@link Flags}. */
  String name();

  /** Returns how it stores sessions and nodes; empty if it has neither. */
  default Optional<Dependents.Format> format() {
    return Optional.empty();
  }

  /** Creates what the loops of one member share. It opens nothing that must be closed. */
  ApiFactory open(Settings settings);

  /** What a member's flags say about the protocol, and the memory that it may use. */
  final class Settings {
    private final DialectSettings flags;
    private final HttpMemory memory;

    public Settings(DialectSettings flags, HttpMemory memory) {
      this.flags = flags;
      this.memory = memory;
    }

    /** Returns the namespace of requests that name none. */
    public Namespace namespace() {
      return Namespace.of(flags.namespace());
    }

    /** Returns the value of an option that its {@link Flags} declare. */
    public String option(String name) {
      return flags.option(name);
    }

    /** Returns the member's memory, for {@link Encodings}. */
    public HttpMemory memory() {
      return memory;
    }
  }

  /** The protocol in one member. Any thread. */
  @FunctionalInterface
  interface ApiFactory {
    /** Creates the API of a client loop, on that loop. */
    WebApi create(RegistryAccess registry, DialectLoop loop);
  }

  /**
   * Returns the protocol with a name.
   *
   * @throws StartException if its module has flags, but no protocol
   */
  static Dialect named(String name) {
    for (Dialect dialect : ServiceLoader.load(Dialect.class, Dialect.class.getClassLoader())) {
      if (dialect.name().equals(name)) {
        return dialect;
      }
    }
    throw new StartException(
        "listen-" + name + ": the module for this API is not on the class path");
  }

  /** Returns the {@link #format} of each protocol, also of those that do not listen. */
  static List<Dependents.Format> formats() {
    return ServiceLoader.load(Dialect.class, Dialect.class.getClassLoader()).stream()
        .flatMap(provider -> provider.get().format().stream())
        .toList();
  }

  /** Returns each protocol by its name, also those that do not listen. */
  static Map<String, ControlKeys.Undrainer> undrainers() {
    Map<String, ControlKeys.Undrainer> all = new HashMap<>();
    for (Dialect dialect : ServiceLoader.load(Dialect.class, Dialect.class.getClassLoader())) {
      all.put(dialect.name(), dialect);
    }
    return Map.copyOf(all);
  }
}
