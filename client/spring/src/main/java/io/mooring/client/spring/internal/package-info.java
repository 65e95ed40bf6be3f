/** Internal: what frameworks reach by reflection, and so must be public. Not an API. */
@NullMarked
package io.mooring.client.spring.internal;

import org.jspecify.annotations.NullMarked;
