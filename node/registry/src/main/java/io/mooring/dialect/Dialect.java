package io.mooring.dialect;

import io.mooring.api.error.WireError;
import io.mooring.base.StartException;
import io.mooring.catalogue.Namespace;
import io.mooring.config.DialectSettings;
import io.mooring.registry.web.MemoryBudget;
import io.mooring.registry.web.WebApi;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerRequest;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/** The protocol of another registry, found by {@link ServiceLoader}. */
public interface Dialect {

  /** Returns the same word as its {@link Flags}. */
  String name();

  /** Creates what the loops of one member share. It opens nothing that must be closed. */
  default @Nullable ApiFactory open(Settings settings) {
    return null;
  }

  /** Like {@link #open(Settings)}, for a protocol that has its own routing. */
  default @Nullable Server open(DialectSettings settings) {
    return null;
  }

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

  /** The protocol in one member. Any thread. */
  interface Server {
    /**
     * Creates the handler of a client loop, on that loop.
     *
     * @param first true for one loop of the member, which does the work that no request causes
     */
    Handler onLoop(RegistryAccess registry, boolean first);
  }

  /** Serves the requests of one client loop, and is confined to it. */
  interface Handler {
    /** Returns {@code user:password} from a request; null if it has none. */
    @Nullable String login(HttpServerRequest request);

    /** Returns the time after which a request is refused, unless it {@link Exchange#hold holds}. */
    long timeoutNs();

    /** Serves a request whose password is right, or that has none. It may throw. */
    Future<HttpReply> serve(Exchange exchange);

    /** Returns the reply for what {@link #serve} has failed with, or for a refusal before it. */
    HttpReply refusal(WireError error);

    /** Answers the requests that wait, and ends all other work: the member stops. */
    void drain();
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
