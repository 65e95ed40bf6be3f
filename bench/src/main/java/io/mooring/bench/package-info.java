/**
 * The command {@code mooring bench}: it starts servers, puts load on them in turn, and writes a
 * page. It knows servers only through etcd's API, so that Mooring and etcd are measured alike.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench;

import org.jspecify.annotations.NullMarked;
