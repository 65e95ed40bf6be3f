/** Internal: the parts of the cluster manager. Not an API: any release may change them. */
@NullMarked
package io.mooring.client.vertx.internal;

import org.jspecify.annotations.NullMarked;
