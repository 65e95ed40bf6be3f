package io.mooring.client;

import io.mooring.api.etcdserverpb.AlarmMember;

/** An alarm raised by a member. Immutable. */
public final class Alarm {

  /** The kind of alarm. */
  public enum Type {
    /** The store has reached its quota and rejects writes that would grow it. */
    NO_SPACE,
    /** The members' data has diverged, and all writes are rejected. */
    CORRUPT,
    /** An alarm that this client does not recognize. */
    OTHER
  }

  final AlarmMember proto;

  Alarm(AlarmMember proto) {
    this.proto = proto;
  }

  /** Returns the ID of the member that raised the alarm. */
  public long memberId() {
    return proto.getMemberID();
  }

  /** Returns the kind of alarm. */
  public Type type() {
    return switch (proto.getAlarm()) {
      case NOSPACE -> Type.NO_SPACE;
      case CORRUPT -> Type.CORRUPT;
      default -> Type.OTHER;
    };
  }

  @Override
  public String toString() {
    return type() + " of " + Long.toHexString(memberId());
  }
}
