package io.mooring.raft.core;

import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The payload of an {@link Entry.Kind#CONFIG} entry: the membership steps for Raft, and an opaque
 * context (names, URLs) for the state machine. The state machine decides whether the change takes
 * effect when it applies the entry. The layout, with sizes in bytes:
 *
 * <pre>
 * | format 1: 1 | step count: 1 | per step: kind 1, member ID 8 | context |
 * </pre>
 *
 * <p>A change with no steps leaves the joint configuration.
 *
 * @param steps applied in order and atomically; at most {@link #MAX_STEPS}
 * @param context data for the state machine; must not be modified afterward
 */
@SuppressWarnings("ArrayRecordComponent") // immutable, and never compared
public record ConfigChange(List<Step> steps, byte[] context) {

  /** Larger than any cluster's member count. */
  public static final int MAX_STEPS = 100;

  private static final byte FORMAT = 1;
  private static final int HEADER_BYTES = 2;
  private static final int STEP_BYTES = 9;
  private static final byte[] NO_CONTEXT = new byte[0];

  /** The change that leaves a joint configuration. The leader proposes it automatically. */
  public static final ConfigChange LEAVE_JOINT = new ConfigChange(List.of(), NO_CONTEXT);

  /**
   * A change to one member.
   *
   * @param memberId never 0
   */
  public record Step(Kind kind, long memberId) {
    public Step {
      Check.that(memberId != 0, "member ID must not be 0 (R21)");
    }
  }

  /** The kind of a step. The IDs are part of the log format and must never change. */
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

  public ConfigChange {
    steps = List.copyOf(steps);
    Check.that(steps.size() <= MAX_STEPS, "too many steps in one change (R19)", steps.size());
  }

  /** Returns a single-member change with no context. */
  public static ConfigChange of(Kind kind, long memberId) {
    return new ConfigChange(List.of(new Step(kind, memberId)), NO_CONTEXT);
  }

  /** Whether this is the change that leaves a joint configuration. */
  public boolean isLeaveJoint() {
    return steps.isEmpty();
  }

  /** Encodes this change as an entry's data. */
  public byte[] encode() {
    int size = HEADER_BYTES + STEP_BYTES * steps.size() + context.length;
    ByteBuffer out = ByteBuffer.allocate(size).put(FORMAT).put((byte) steps.size());
    for (Step step : steps) {
      out.put((byte) step.kind().id).putLong(step.memberId());
    }
    return out.put(context).array();
  }

  /**
   * Decodes an entry's data.
   *
   * @return null if the bytes are not a valid change, which a faulty peer could cause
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
