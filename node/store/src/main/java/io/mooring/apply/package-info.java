/**
 * Applies committed log entries. This package is the only writer of the state machine and the
 * engine, and publishes views, events, lease changes and responses. It never decides what is
 * committed, and never talks to clients or other members. Start with {@link ApplyDriver}.
 *
 * <p>Everything runs on the apply thread, which may block in the engine, except that large deletes
 * run alongside it (see {@code apply.largedelete}).
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.apply;

import org.jspecify.annotations.NullMarked;
