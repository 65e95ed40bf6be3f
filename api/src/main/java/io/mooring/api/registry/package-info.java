/**
 * The service registry's stored format, which the client and the members share. {@link
 * io.mooring.api.registry.NamespaceKeys} defines the keys, and {@link
 * io.mooring.api.registry.InstanceRecord} and {@link io.mooring.api.registry.OverrideValue} define
 * the values.
 *
 * <p>This is the only package in the module that uses Vert.x. The dependency is optional, so that
 * storage engines do not inherit it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.api.registry;

import org.jspecify.annotations.NullMarked;
