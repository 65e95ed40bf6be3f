/**
 * Everything in a member that depends on the internals of Vert.x: classes of its {@code impl},
 * {@code internal} and {@code spi} packages, the names of its handlers and loggers, and the order
 * in which it sets up a connection. Any release of Vert.x may change these, so an upgrade begins
 * here; CONTRIBUTING.md lists what to check, and with which tests.
 *
 * <p>No signature of this package has an internal type of Vert.x.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.vertx;

import org.jspecify.annotations.NullMarked;
