/**
 * What the settings can tell the catalogue of services to follow: prefixes, and the layouts of the
 * keys under them. Immutable values, for any thread. The registry decodes the keys.
 *
 * <p>This package is internal.
 */
@NullMarked
package io.mooring.config.catalogue;

import org.jspecify.annotations.NullMarked;
