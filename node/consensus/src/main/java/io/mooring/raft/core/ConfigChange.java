package io.mooring.raft.core;

import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data of an entry of kind {@link Entry.Kind#CONFIG}: steps for consensus, and bytes for the
 * machine (names, URLs). When the entry is applied, the machine decides whether the change takes
 * effect.
 *
 * <pre>
 * | format 1: 1 | step count: 1 | per step: kind 1, member id 8 | context |
 * </pre>
 *
 * <p>A change without steps leaves a joint configuration.
 *
 * @param steps that take effect together, in order; at most {@link #MAX_STEPS}
 * @param context for the machine; must not change afterwards
 */
@SuppressWarnings("ArrayRecordComponent") // immutable, and never compared
public record ConfigChange(List<Step> steps, byte[] context) {

  /** More than the members of any cluster. */
  public static final int MAX_STEPS = 100;

  private static final byte FORMAT = 1;
  private static final int HEADER_BYTES = 2;
  private static final int STEP_BYTES = 9;
  private static final byte[] NO_CONTEXT = new byte[0];

  /** Leaves a joint configuration; proposed by the leader itself. */
  public static final ConfigChange LEAVE = new ConfigChange(List.of(), NO_CONTEXT);

  /**
   * The change of one member.
   *
   * @param memberId not 0
   */
  public record Step(Kind kind, long memberId) {
    /** Validates the id. */
    public Step {
      Check.that(memberId != 0, "member id 0 (R21)");
    }
  }

  /** The kinds of steps. The number is part of the log's format and must never change. */
  public enum Kind {
    /** Adds a voter, or promotes a learner. */
    ADD_VOTER(1),
    /** Adds a learner, or demotes a voter. */
    ADD_LEARNER(2),
    /** Removes a member. */
    REMOVE(3);

    private final int id;

    Kind(int id) {
      this.id = id;
    }
  }

  /** Validates the number of steps. */
  public ConfigChange {
    steps = List.copyOf(steps);
    Check.that(steps.size() <= MAX_STEPS, "steps in one change (R19)", steps.size());
  }

  /** A change of one member, without context. */
  public static ConfigChange of(Kind kind, long memberId) {
    return new ConfigChange(List.of(new Step(kind, memberId)), NO_CONTEXT);
  }

  /** Whether this only leaves a joint configuration. */
  public boolean isLeave() {
    return steps.isEmpty();
  }

  /** Encodes the change as the data of an entry. */
  public byte[] encode() {
    int size = HEADER_BYTES + STEP_BYTES * steps.size() + context.length;
    ByteBuffer out = ByteBuffer.allocate(size).put(FORMAT).put((byte) steps.size());
    for (Step step : steps) {
      out.put((byte) step.kind().id).putLong(step.memberId());
    }
    return out.put(context).array();
  }

  /**
   * Decodes the data of an entry.
   *
   * @return null if the bytes are not a change; they may come from a faulty peer
   */
  public static @Nullable ConfigChange decode(byte[] data) {
    if (data.length < HEADER_BYTES || data[0] != FORMAT) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(data, HEADER_BYTES, data.length - HEADER_BYTES);
    int count = data[1];
    if (count < 0 || count > MAX_STEPS || in.remaining() < count * STEP_BYTES) {
      return null;
    }
    List<Step> steps = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      Kind kind = kind(in.get());
      long memberId = in.getLong();
      if (kind == null || memberId == 0) {
        return null;
      }
      steps.add(new Step(kind, memberId));
    }
    byte[] context = new byte[in.remaining()];
    in.get(context);
    return new ConfigChange(steps, context);
  }

  private static @Nullable Kind kind(byte id) {
    for (Kind kind : Kind.values()) {
      if (kind.id == id) {
        return kind;
      }
    }
    return null;
  }
}
