package io.mooring.dialect;

import io.mooring.api.error.WireError;
import io.mooring.base.StartException;
import io.mooring.config.DialectSettings;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerRequest;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/** The protocol of another registry, found by {@link ServiceLoader}. */
public interface Dialect {

  /** Returns the same word as its {@link DialectFlags#name}. */
  String name();

  /** Creates what the loops of one member share. It opens nothing that must be closed. */
  Server open(DialectSettings settings);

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
