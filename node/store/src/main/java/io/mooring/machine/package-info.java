/**
 * The replicated state machine: it turns each committed command into changes and an outcome, and
 * publishes the state as immutable views. Commands run on the apply thread; any thread may read a
 * view. The machine never uses a clock, random numbers, Vert.x or raft, so that all members compute
 * the same state.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine;

import org.jspecify.annotations.NullMarked;
