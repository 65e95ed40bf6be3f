/**
 * Applies committed log entries: it is the only writer of the machine and of the engine, and
 * publishes views, events, lease changes and replies. Everything runs on the apply thread, which
 * may block in the engine. Deletes of very many keys run beside it, see {@code apply.largedelete}.
 * It never decides what is committed, and never talks to clients or other members.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.apply;

import org.jspecify.annotations.NullMarked;
