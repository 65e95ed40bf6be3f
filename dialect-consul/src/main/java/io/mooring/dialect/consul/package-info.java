/** Consul's HTTP API. Internal: applications only put the module on the class path. */
@NullMarked
package io.mooring.dialect.consul;

import org.jspecify.annotations.NullMarked;
