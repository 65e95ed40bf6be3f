/** {@code mooring import}, which lets a store follow another one. Internal: not a supported API. */
@NullMarked
package io.mooring.cli.importing;

import org.jspecify.annotations.NullMarked;
