/**
 * Small additions to the JDK that the engines, the server and the client share.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.api.util;

import org.jspecify.annotations.NullMarked;
