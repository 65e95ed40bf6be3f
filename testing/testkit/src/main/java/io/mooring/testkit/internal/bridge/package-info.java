/**
 * The only classes shared by the test and the server. Start with {@link ClusterControl}. Every
 * value that crosses this bridge must be encodable by {@code WordCodec}, because the server may be
 * in another process.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.testkit.internal.bridge;

import org.jspecify.annotations.NullMarked;
