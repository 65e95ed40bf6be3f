package io.mooring.api.error;

/**
 * An error as a client sees it: a text and a gRPC status. Nearly all errors are etcd's ({@link
 * EtcdError}). The rest contain request-specific details ({@link TransportError}).
 */
public sealed interface WireError permits EtcdError, TransportError {

  /** Returns the exact text that the client receives. */
  String text();

  /** Returns the gRPC status. */
  Code code();

  /** Returns an exception that carries this error through a future. */
  default EtcdException exception() {
    return new EtcdException(this);
  }
}
