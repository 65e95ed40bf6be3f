/**
 * The commands beside the server. {@code mooring cluster} and {@code mooring demo} run a whole
 * cluster on one machine for trying things out. They run on the main thread and on their own Vert.x
 * instance. They start members as a user would, with flags, and know nothing about a member's
 * internals. {@code mooring cert} makes certificates, {@code mooring auth} explains permissions,
 * and {@code mooring import} lets a store follow another one.
 */
@NullMarked
package io.mooring.cli;

import org.jspecify.annotations.NullMarked;
