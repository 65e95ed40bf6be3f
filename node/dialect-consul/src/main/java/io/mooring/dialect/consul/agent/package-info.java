/**
 * The routes below {@code agent} and {@code status}, and what an agent owns: its node, services and
 * checks. Clients send them as {@code ServiceDefinition} and {@code CheckDefinition}, and read them
 * as {@code ServiceEntry}, {@code CheckEntry} and {@code NodeEntry}. The catalogue stores them with
 * {@code ConsulDetails} and {@code NodeRecord}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.agent;

import org.jspecify.annotations.NullMarked;
