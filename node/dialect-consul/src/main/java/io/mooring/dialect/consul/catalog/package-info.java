/**
 * The routes below {@code catalog} and {@code health}, which see and change the nodes of all
 * agents. One member of the cluster runs {@code NodeFollower} and {@code IdleNodes}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.catalog;

import org.jspecify.annotations.NullMarked;
