package io.mooring.testkit.internal.bridge;

import java.io.Serializable;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;

/** The CA of a cluster and a client certificate with its key: as objects, and as PEM files. */
public record ClientCredentials(
    X509Certificate ca,
    X509Certificate certificate,
    PrivateKey key,
    String caFile,
    String certificateFile,
    String keyFile)
    implements Serializable {}
