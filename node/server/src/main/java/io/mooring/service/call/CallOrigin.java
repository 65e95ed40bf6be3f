package io.mooring.service.call;

import io.mooring.eventloop.ClientIdentity;

/**
 * The client call that caused a request. It stays the same for any further requests that the member
 * makes on that call's behalf, even as root. Confined to the call's event loop.
 */
public interface CallOrigin {

  /** A call that another member received and forwarded. That member writes the audit record. */
  CallOrigin FORWARDED =
      new CallOrigin() {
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

  /** Returns the RPC name, such as {@code KV/Put}, or the HTTP method and route pattern. */
  String callName();

  /** Returns the client's IP address, or an empty string if it is unknown. */
  String clientAddress();

  /** Returns the credentials that the client presented. */
  Credentials credentials();

  /** Returns the client that is charged for the call's resources. */
  default ClientIdentity clientIdentity() {
    return ClientIdentity.MEMBER;
  }

  /** Returns whether the call is from etcd's Go client, which sends {@code client-api-version}. */
  default boolean isGoClient() {
    return false;
  }

  /** Called once the {@link #credentials} have been verified. */
  default void onAuthenticated(String user) {}
}
