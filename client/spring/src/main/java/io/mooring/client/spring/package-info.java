/**
 * The Spring Boot starter. Its API is the {@code mooring.*} properties and the beans of Spring
 * Cloud's types. One jar serves Boot 3.5 and 4, so it uses no class that differs between them.
 */
@NullMarked
package io.mooring.client.spring;

import org.jspecify.annotations.NullMarked;
