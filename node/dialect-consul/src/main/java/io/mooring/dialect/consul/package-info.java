/**
 * Consul's HTTP API. No member is an agent: all state is replicated, and all members answer alike.
 *
 * <pre>
 *   package   has                                         uses
 *   session   sessions, and the release of their locks    kv, agent, http
 *   catalog   the catalog and health of all nodes         agent, http
 *   kv        values, locks and transactions              http
 *   agent     a node with its services and checks         http
 *   http      what all routes share
 * </pre>
 *
 * {@code ConsulDialect} puts them together. Each client loop has its own objects, and nothing here
 * blocks.
 *
 * <p>Internal: applications only put the module on the class path.
 */
@NullMarked
package io.mooring.dialect.consul;

import org.jspecify.annotations.NullMarked;
