/**
 * What all of Consul's routes share: settings and limits, tokens, errors, JSON and filters. Reads
 * with an index pass {@code IndexedReads}, which lets them wait in {@code BlockingQueries}. It
 * knows no route.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.http;

import org.jspecify.annotations.NullMarked;
