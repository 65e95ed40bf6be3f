package io.mooring.client;

import io.mooring.api.etcdserverpb.AlarmMember;

/** An alarm that a member has raised. Immutable. */
public final class Alarm {

  /** What is wrong. */
  public enum Type {
    /** The store has reached its quota, and refuses writes that would grow it. */
    NO_SPACE,
    /** The members' data differ, and all writes are refused. */
    CORRUPT,
    /** An alarm that this client does not know. */
    OTHER
  }

  final AlarmMember proto;

  Alarm(AlarmMember proto) {
    this.proto = proto;
  }

  /** Returns the id of the member. */
  public long memberId() {
    return proto.getMemberID();
  }

  /** Returns what is wrong. */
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
