/**
 * A member's periodic tasks. The leader compacts automatically, while every member invalidates
 * expired revision pins (which keep compacted history readable), logs the state of the cluster, and
 * detects its own removal. All tasks run on the background event loop, use its monotonic clock, and
 * change replicated state only through proposals. Start with {@link
 * io.mooring.background.AutoCompaction}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.background;

import org.jspecify.annotations.NullMarked;
