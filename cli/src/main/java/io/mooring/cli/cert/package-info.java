/** {@code mooring cert}, which makes and renews certificates. Internal. */
@NullMarked
package io.mooring.cli.cert;

import org.jspecify.annotations.NullMarked;
