package io.mooring.dialect;

import io.mooring.base.StartException;
import io.mooring.catalogue.Namespace;
import io.mooring.config.DialectSettings;
import io.mooring.registry.web.MemoryBudget;
import io.mooring.registry.web.WebApi;
import java.util.ServiceLoader;

/** The protocol of another registry, found by {@link ServiceLoader}. */
public interface Dialect {

  /** Returns the same word as its {@link Flags}. */
  String name();

  /** Creates what the loops of one member share. It opens nothing that must be closed. */
  ApiFactory open(Settings settings);

  /** What a member's flags say about the protocol, and the memory that it may use. */
  final class Settings {
    private final DialectSettings flags;
    private final MemoryBudget budget;

    public Settings(DialectSettings flags, MemoryBudget budget) {
      this.flags = flags;
      this.budget = budget;
    }

    /** Returns the namespace of requests that name none. */
    public Namespace namespace() {
      return Namespace.of(flags.namespace());
    }

    /** Returns the value of an option that its {@link Flags} declare. */
    public String option(String name) {
      return flags.option(name);
    }

    /** Returns the member's budget, for {@link Encodings}. */
    public MemoryBudget budget() {
      return budget;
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
    throw new StartException("listen-" + name + ": the protocol is not on the class path");
  }
}
