package io.mooring.api.error;

/**
 * An error that cannot be an {@link EtcdError} constant because its text contains request-specific
 * details, such as sizes or the method name.
 *
 * @param code the gRPC status
 * @param text the text sent to the client
 */
public record TransportError(Code code, String text) implements WireError {}
