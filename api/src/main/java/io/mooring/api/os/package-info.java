/**
 * Hides the differences between Linux, macOS and Windows: file modes, renames and deletes, signals,
 * byte order marks, and process information. Start with {@link io.mooring.api.os.OperatingSystem}.
 * Other packages test for a capability here, never for the name of the operating system. The
 * package is in this module because the engines, the server and the client all need it.
 *
 * <p>Methods may be called on any thread, and most of them block. {@code
 * docs/reference/platforms.md} lists the guarantees that are weaker on some platforms.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.api.os;

import org.jspecify.annotations.NullMarked;
