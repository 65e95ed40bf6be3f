/**
 * The Spring Boot starter. Its public API consists of the {@code mooring.*} properties and the
 * beans that implement Spring Cloud's types. The same jar supports Boot 3.5 and 4, so it uses no
 * class that differs between them.
 *
 * <p>Start with {@link MooringAutoConfiguration} for registration and discovery, and with {@link
 * ConfigImport} for configuration.
 */
@NullMarked
package io.mooring.client.spring;

import org.jspecify.annotations.NullMarked;
