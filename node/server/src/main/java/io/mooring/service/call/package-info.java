/**
 * A call as a service sees it, whatever protocol carried it: its deadline and credentials, the
 * streams of its requests and replies, and the check of what its caller may read.
 *
 * <p>A call stays on its client loop. This package knows no particular service.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service.call;

import org.jspecify.annotations.NullMarked;
