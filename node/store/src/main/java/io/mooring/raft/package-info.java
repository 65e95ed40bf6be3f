/**
 * Drives one member's Raft core: feeds it requests and messages, writes its log, hands committed
 * entries to the apply thread, and responds to callers. Start with {@link RaftDriver}.
 *
 * <p>Everything runs on the Raft event loop, apart from the entry points marked "any thread", and
 * nothing on that loop blocks. This package inspects a command only for its priority and for
 * whether it changes membership.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.raft;

import org.jspecify.annotations.NullMarked;
