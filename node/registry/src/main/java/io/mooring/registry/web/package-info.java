/**
 * The HTTP that the catalogue, the console and the dialects share: the route table, the pipeline of
 * a request, and the budget of the memory that requests hold.
 *
 * <p>Each client loop has its own instances, except for the budget. This package knows no
 * particular route, and does not serve the JSON gateway of etcd.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.web;

import org.jspecify.annotations.NullMarked;
