/**
 * The interfaces for compatibility APIs, which serve the clients of other registries. Start with
 * {@link io.mooring.dialect.Dialect}.
 *
 * <p>An API's module extends {@link io.mooring.dialect.Flags}, implements {@code Dialect}, and
 * lists both in {@code META-INF/services}. It supplies a {@link io.mooring.registry.web.WebApi} for
 * each client event loop, reads and writes through {@link io.mooring.dialect.RegistryAccess}, and
 * gets timers, change notifications and leader tasks from {@link io.mooring.dialect.DialectLoop}.
 *
 * <p>Internal: these types change between releases, so a module's version must match the member's.
 */
@NullMarked
package io.mooring.dialect;

import org.jspecify.annotations.NullMarked;
