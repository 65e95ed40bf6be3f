/** {@code mooring import}, which lets a store follow another one. Internal. */
@NullMarked
package io.mooring.cli.importing;

import org.jspecify.annotations.NullMarked;
