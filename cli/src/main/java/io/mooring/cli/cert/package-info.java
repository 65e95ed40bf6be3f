/** {@code mooring cert}, which makes and renews certificates. Internal: not a supported API. */
@NullMarked
package io.mooring.cli.cert;

import org.jspecify.annotations.NullMarked;
