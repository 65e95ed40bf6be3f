/**
 * The {@code mooring cert} commands, which create and renew certificates. Start with {@link
 * io.mooring.cli.cert.CertDirectory}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.cert;

import org.jspecify.annotations.NullMarked;
