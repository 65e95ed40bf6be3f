/**
 * The replicated state machine. It turns each committed command into changes and an outcome, and
 * publishes the state as immutable views. Start with {@link io.mooring.machine.Machine}.
 *
 * <p>Commands run on the apply thread, and any thread may read a view. The state machine never uses
 * a clock, random numbers, Vert.x or Raft, so that all members compute the same state.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine;

import org.jspecify.annotations.NullMarked;
