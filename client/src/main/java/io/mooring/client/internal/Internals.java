package io.mooring.client.internal;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Lets Mooring's own commands and tests reach below the public API. It reads private fields, since
 * an accessor would be public, and the client itself does not use it.
 */
public final class Internals {

  private static final VarHandle TRANSPORT =
      field(MooringClient.class, "transport", Transport.class);
  private static final VarHandle SETTINGS = field(ClientBuilder.class, "settings", Settings.class);

  private Internals() {}

  /** Returns the transport of a client, for calls and streams of etcd's messages. */
  public static Transport transport(MooringClient client) {
    return (Transport) TRANSPORT.get(client);
  }

  /** Returns the settings of a builder, to be changed before it builds. */
  public static Settings settings(ClientBuilder builder) {
    return (Settings) SETTINGS.get(builder);
  }

  /** Returns whether a server of this version reports a watch's progress only after its events. */
  public static boolean ordersProgress(String version) {
    return WatchStream.ordersProgress(version);
  }

  private static VarHandle field(Class<?> owner, String name, Class<?> type) {
    try {
      return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
          .findVarHandle(owner, name, type);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(owner.getName() + " has no field " + name, e);
    }
  }
}
