/** Compares Mooring with a real Eureka server, and keeps the list of their differences. */
@NullMarked
package io.mooring.it.dialect.eureka;

import org.jspecify.annotations.NullMarked;
