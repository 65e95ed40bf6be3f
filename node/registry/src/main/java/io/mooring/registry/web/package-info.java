/**
 * What the APIs of JSON over HTTP share, apart from etcd's gateway: routes, the access that each
 * needs, deadlines, bodies, arguments and errors.
 *
 * <p>Each client loop has its own instances. This package knows no particular route.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.web;

import org.jspecify.annotations.NullMarked;
