/**
 * Serves the protocols of other registries. A module for one of them extends {@link
 * io.mooring.dialect.Flags}, implements {@link io.mooring.dialect.Dialect}, and lists both in
 * {@code META-INF/services}. It supplies a {@link io.mooring.registry.web.WebApi} for each client
 * loop, reads and writes through {@link io.mooring.dialect.RegistryAccess}, and gets time, wake-ups
 * and leadership from {@link io.mooring.dialect.DialectLoop}.
 *
 * <p>Internal: these types change between releases, so a module has the version of the member.
 */
@NullMarked
package io.mooring.dialect;

import org.jspecify.annotations.NullMarked;
