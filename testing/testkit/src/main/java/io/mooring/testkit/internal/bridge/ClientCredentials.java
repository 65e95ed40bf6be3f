package io.mooring.testkit.internal.bridge;

/**
 * The paths of three PEM files: the cluster's CA certificate, a client certificate, and its EC key.
 */
public record ClientCredentials(String caFile, String certificateFile, String keyFile) {}
