/**
 * TLS of the client URLs and the peer URLs: certificates and keys from PEM files, which are
 * reloaded when they change ({@link io.mooring.net.tls.TlsFiles}), the checks of the certificates
 * of others, and the making of certificates.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.tls;

import org.jspecify.annotations.NullMarked;
