package io.mooring.testkit.internal.bridge;

/** The paths of three PEM files: the CA of a cluster, a client's certificate, and its EC key. */
public record ClientCredentials(String caFile, String certificateFile, String keyFile) {}
