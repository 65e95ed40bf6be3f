/**
 * The Consul API. There are no agents: all state is replicated, and every member returns the same
 * responses.
 *
 * <pre>
 *   package   contains                                    depends on
 *   session   sessions, and the release of their locks    kv, agent, http
 *   catalog   the catalog and health of all nodes         agent, http
 *   kv        values, locks and transactions              http
 *   agent     a node with its services and checks         http
 *   http      code shared by all routes
 * </pre>
 *
 * <p>Start with {@code ConsulDialect}, which wires these packages together. Each client event loop
 * has its own set of objects, and nothing here blocks.
 *
 * <p>Internal: applications only need to put the module on the class path.
 */
@NullMarked
package io.mooring.dialect.consul;

import org.jspecify.annotations.NullMarked;
