package io.mooring.client.internal;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.Session;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Gives Mooring's own commands and tests access to what is behind the public API. It reads private
 * fields, because an accessor would have to be public. The client itself does not use this class.
 */
public final class Internals {

  private static final VarHandle TRANSPORT =
      field(MooringClient.class, "transport", Transport.class);
  private static final VarHandle SETTINGS =
      field(ClientBuilder.class, "settings", ClientSettings.class);
  private static final VarHandle LEASE = field(Session.class, "lease", SessionLease.class);

  private Internals() {}

  /** Returns a client's transport, for calls and streams that use etcd's messages directly. */
  public static Transport transport(MooringClient client) {
    return (Transport) TRANSPORT.get(client);
  }

  /** Returns a builder's settings, which may be modified before it builds a client. */
  public static ClientSettings settings(ClientBuilder builder) {
    return (ClientSettings) SETTINGS.get(builder);
  }

  /**
   * Returns whether a server of this version sends a progress notification only after all earlier
   * watch events.
   */
  public static boolean sendsProgressInOrder(String version) {
    return WatchStream.sendsProgressInOrder(version);
  }

  /** Returns the time until the cluster may expire a session, unless it is renewed first. */
  public static long remainingNs(Session session) {
    return ((SessionLease) LEASE.get(session)).remainingNs();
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
