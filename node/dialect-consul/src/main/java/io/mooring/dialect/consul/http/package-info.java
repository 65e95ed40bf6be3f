/**
 * Code shared by all Consul routes: settings, limits, tokens, errors, JSON and filters. It does not
 * depend on any route. Start with {@code ConsulApi}. Reads that return an index go through {@code
 * IndexedReads}, which hands those that must wait to {@code BlockingQueries}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.http;

import org.jspecify.annotations.NullMarked;
