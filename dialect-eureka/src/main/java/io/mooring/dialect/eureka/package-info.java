/** Eureka's protocol. Internal: applications only put the module on the class path. */
@NullMarked
package io.mooring.dialect.eureka;

import org.jspecify.annotations.NullMarked;
