/**
 * Isolates a member's dependencies on Vert.x internals: classes in its {@code impl}, {@code
 * internal} and {@code spi} packages, its handler and logger names, and the order in which it sets
 * up a connection. Start with {@link VertxContext} and {@link NettyChannel}.
 *
 * <p>Any Vert.x release may change these internals, so begin an upgrade here. CONTRIBUTING.md lists
 * what to check and which tests to run. No signature in this package exposes an internal Vert.x
 * type.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.vertx;

import org.jspecify.annotations.NullMarked;
