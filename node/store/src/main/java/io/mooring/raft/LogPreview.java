package io.mooring.raft;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.WriteBatch;
import io.mooring.log.LogReader;
import io.mooring.log.SegmentLog;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.Effects;
import io.mooring.machine.Machine;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.machine.mvcc.RangeTombstoneEngine;
import io.mooring.raft.core.Entry;
import java.util.List;

/**
 * The state that a stopped member would reach by replaying its log. After a crash, the engine alone
 * may be far behind that state. The missing entries are applied in memory, so neither the log nor
 * the engine is modified.
 */
public record LogPreview(long revision, MemberTable members) {

  private static final long CHUNK_BYTES = 8L << 20;

  /**
   * Computes the state after the entry at {@code lastIndex}. Blocks.
   *
   * @param log already checked against the engine by {@link Recovery#check}
   * @param lastIndex if this is below the engine's applied index, the result is the engine's state
   */
  public static LogPreview of(SegmentLog log, MvccEngine engine, long lastIndex) {
    MvccEngine overlay = new RangeTombstoneEngine(engine);
    Machine machine = Machine.restore(engine).preview(overlay);
    try (LogReader reader = log.reader(machine.appliedIndex() + 1)) {
      while (machine.appliedIndex() < lastIndex) {
        List<Entry> chunk = reader.next(CHUNK_BYTES);
        if (chunk.isEmpty()) {
          break;
        }
        WriteBatch batch = overlay.begin();
        try {
          chunk.stream()
              .filter(entry -> entry.index() <= lastIndex)
              .forEach(entry -> apply(machine, batch, entry));
          machine.commit(batch);
        } finally {
          batch.discard();
        }
      }
    }
    return new LogPreview(machine.revision(), machine.view(overlay).members());
  }

  /** Returns whether the given member is the cluster's only member. */
  public boolean isOnlyMember(long memberId) {
    return members.voters().equals(List.of(memberId)) && members.learners().isEmpty();
  }

  private static void apply(Machine machine, WriteBatch batch, Entry entry) {
    byte[] data = CommandEntry.command(entry);
    if (data == null) {
      machine.skip(entry.index(), entry.term());
    } else {
      machine.apply(
          batch,
          entry.index(),
          entry.term(),
          CommandCodec.decode(data),
          Effects.NONE,
          InlineReadBudget.noCaller());
    }
  }
}
