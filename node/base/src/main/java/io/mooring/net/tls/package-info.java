/**
 * TLS for client and peer URLs: loading certificates and keys from PEM files and reloading them on
 * change ({@link io.mooring.net.tls.TlsFiles}), verifying remote certificates, and issuing
 * certificates. Start with {@link TlsSupport}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.tls;

import org.jspecify.annotations.NullMarked;
