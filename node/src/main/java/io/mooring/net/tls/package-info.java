/**
 * TLS of the client URLs and the peer URLs: certificates and keys from PEM files, which are taken
 * up when they change ({@link io.mooring.net.tls.Tls}), the checks of the certificates of others,
 * and the making of certificates.
 */
@NullMarked
package io.mooring.net.tls;

import org.jspecify.annotations.NullMarked;
