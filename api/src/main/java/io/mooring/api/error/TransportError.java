package io.mooring.api.error;

/**
 * An error whose text contains numbers or the method of one request, and so is not a constant of
 * {@link EtcdError}.
 *
 * @param code the gRPC status
 * @param text the text for the client
 */
public record TransportError(Code code, String text) implements WireError {}
