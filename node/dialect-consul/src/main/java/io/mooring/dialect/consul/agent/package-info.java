/**
 * The {@code agent} and {@code status} routes, and the data that a Consul agent owns: its node,
 * services and checks. Start with {@code AgentWrites}.
 *
 * <p>Requests are parsed into {@code ServiceDefinition} and {@code CheckDefinition}, and responses
 * are built from {@code ServiceEntry}, {@code CheckEntry} and {@code NodeEntry}. {@code
 * ConsulDetails} and {@code NodeRecord} define the Consul-specific fields stored in the catalog.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.agent;

import org.jspecify.annotations.NullMarked;
