package io.mooring.api.error;

import org.jspecify.annotations.Nullable;

/**
 * An error that cannot be an {@link EtcdError} constant because its text contains request-specific
 * details, such as sizes or the method name.
 *
 * @param code the gRPC status
 * @param text the text sent to the client
 * @param kind the constant that created it, if any
 */
public record TransportError(Code code, String text, @Nullable MooringError kind)
    implements WireError {

  public TransportError(Code code, String text) {
    this(code, text, null);
  }
}
