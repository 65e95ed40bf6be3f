/**
 * Classes that must be public because frameworks access them by reflection or from generated code.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.client.spring.internal;

import org.jspecify.annotations.NullMarked;
