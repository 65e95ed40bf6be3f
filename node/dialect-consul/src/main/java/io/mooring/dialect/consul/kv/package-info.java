/**
 * The routes below {@code kv}, and {@code txn}. {@code OwnKeys} has the layout of the keys, also of
 * those of sessions. One member of the cluster runs {@code DirectWrites}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.kv;

import org.jspecify.annotations.NullMarked;
