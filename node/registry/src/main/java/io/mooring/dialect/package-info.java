/**
 * Serves the protocols of other registries. A module for one of them implements {@link
 * io.mooring.config.DialectFlags} and {@link io.mooring.dialect.Dialect}, lists both in {@code
 * META-INF/services}, and reaches the member through {@link io.mooring.dialect.RegistryAccess}.
 *
 * <p>Internal: these types change between releases, so a module has the version of the member.
 */
@NullMarked
package io.mooring.dialect;

import org.jspecify.annotations.NullMarked;
