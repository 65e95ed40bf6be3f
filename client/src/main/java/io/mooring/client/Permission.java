package io.mooring.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The access that a role has to a range of keys. Immutable. */
public final class Permission {

  /** The kind of access. */
  public enum Access {
    /** Allows gets, comparisons and watches. */
    READ,
    /** Allows puts and deletes. */
    WRITE,
    /** Allows both reads and writes. */
    READ_WRITE
  }

  private final Access access;
  private final KeyRange keys;

  private Permission(Access access, KeyRange keys) {
    this.access = Objects.requireNonNull(access, "access");
    this.keys = Objects.requireNonNull(keys, "keys");
  }

  /** Returns a permission that grants the given access to the given keys. */
  public static Permission of(Access access, KeyRange keys) {
    return new Permission(access, keys);
  }

  static Permission of(io.mooring.api.authpb.Permission proto) {
    Access access =
        switch (proto.getPermType()) {
          case READWRITE -> Access.READ_WRITE;
          case WRITE -> Access.WRITE;
          default -> Access.READ;
        };
    return new Permission(access, new KeyRange(proto.getKey(), proto.getRangeEnd()));
  }

  io.mooring.api.authpb.Permission proto() {
    return io.mooring.api.authpb.Permission.newBuilder()
        .setKey(keys.start)
        .setRangeEnd(keys.end)
        .setPermType(
            switch (access) {
              case READ -> io.mooring.api.authpb.Permission.Type.READ;
              case WRITE -> io.mooring.api.authpb.Permission.Type.WRITE;
              case READ_WRITE -> io.mooring.api.authpb.Permission.Type.READWRITE;
            })
        .build();
  }

  /** Returns the kind of access. */
  public Access access() {
    return access;
  }

  /** Returns the keys that the permission covers. */
  public KeyRange keys() {
    return keys;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Permission that && access == that.access && keys.equals(that.keys);
  }

  @Override
  public int hashCode() {
    return Objects.hash(access, keys);
  }

  @Override
  public String toString() {
    return access + " " + keys;
  }
}
