package io.mooring.service.call;

import io.mooring.eventloop.Holder;

/**
 * The client's call that has caused a request. It stays the same when the member makes further
 * requests for that call, also as root. Confined to the call's loop.
 */
public interface Origin {

  /** A call that another member has taken and forwarded, and which that member records. */
  Origin FORWARDED =
      new Origin() {
        @Override
        public String callName() {
          return "forwarded";
        }

        @Override
        public String clientAddress() {
          return "";
        }

        @Override
        public Credentials credentials() {
          return Credentials.NONE;
        }
      };

  /** Returns the RPC, such as {@code KV/Put}, or the HTTP method and the pattern of the route. */
  String callName();

  /** Returns the IP address of the client; empty if it is not known. */
  String clientAddress();

  /** Returns what the client has proved its user with. */
  Credentials credentials();

  /** Returns the client whose share covers what the call holds. */
  default Holder holder() {
    return Holder.MEMBER;
  }

  /** Returns whether the call is from etcd's Go client, which sends {@code client-api-version}. */
  default boolean isGoClient() {
    return false;
  }

  /** Called when the {@link #credentials} have proved a user. */
  default void authenticated(String user) {}
}
