package io.mooring.client.internal;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Lets Mooring's own commands and tests reach below the public API. */
public final class Internals {

  private static volatile @Nullable Function<MooringClient, Transport> transports;
  private static volatile @Nullable Function<ClientBuilder, Settings> settings;

  private Internals() {}

  /** Called by {@link MooringClient} when it is initialized, before any builder exists. */
  public static void register(
      Function<MooringClient, Transport> transportOf,
      Function<ClientBuilder, Settings> settingsOf) {
    transports = transportOf;
    settings = settingsOf;
  }

  /** Returns the transport of a client, for calls and streams of etcd's messages. */
  public static Transport transport(MooringClient client) {
    return Objects.requireNonNull(transports).apply(client);
  }

  /** Returns the settings of a builder, to be changed before it builds. */
  public static Settings settings(ClientBuilder builder) {
    return Objects.requireNonNull(settings).apply(builder);
  }
}
