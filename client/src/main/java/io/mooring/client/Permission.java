package io.mooring.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What a role may do with some keys. Immutable. */
public final class Permission {

  /** The kind of access. */
  public enum Access {
    /** Gets, comparisons and watches. */
    READ,
    /** Puts and deletes. */
    WRITE,
    /** Both. */
    READ_WRITE
  }

  private final Access access;
  private final KeyRange keys;

  private Permission(Access access, KeyRange keys) {
    this.access = Objects.requireNonNull(access, "access");
    this.keys = Objects.requireNonNull(keys, "keys");
  }

  /** Returns a permission. */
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

  /** Returns the keys. */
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
