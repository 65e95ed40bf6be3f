/**
 * Lets the real Consul, and real programs that use it, judge Consul's dialect.
 *
 * <pre>
 *   ConsulDifferentialIT
 *     KvCalls, RegistryCalls   choose random calls
 *     FixedCalls               has those that chance would not find
 *     Comparison               sends a call to both servers, and then reads their state
 *       Server                 one of them, with its own session ids and indexes
 *       Mismatch               a place in which two answers differ
 *     ConsulDifference         the mismatches that stay, each with its reason
 *     Coverage                 the routes and parameters that no call has used
 *   VaultIT, OpenTofuIT, RabbitMqIT
 * </pre>
 *
 * <p>All of it runs on the test's thread, and all servers listen on loopback.
 */
@NullMarked
package io.mooring.it.dialect.consul;

import org.jspecify.annotations.NullMarked;
