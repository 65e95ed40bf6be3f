package io.mooring.client;

import io.mooring.api.etcdserverpb.Compare.CompareResult;
import io.mooring.api.etcdserverpb.Compare.CompareTarget;
import java.util.function.BiConsumer;

/**
 * A condition in a {@link Txn}, such as {@code Compare.modRevision("/a").isEqualTo(7L)}. Immutable.
 *
 * <p>A condition on a range is true only if it is true for every key in the range. For an absent
 * key, all numeric fields are 0 and every condition on the value is false.
 */
public final class Compare {

  final io.mooring.api.etcdserverpb.Compare proto;

  private Compare(io.mooring.api.etcdserverpb.Compare proto) {
    this.proto = proto;
  }

  /** True if the key exists. */
  public static Compare exists(String key) {
    return createRevision(key).isGreaterThan(0);
  }

  /** True if the key does not exist. */
  public static Compare absent(String key) {
    return createRevision(key).isEqualTo(0);
  }

  /** True if the key has not been written or deleted since this version. */
  public static Compare unchanged(KeyValue version) {
    return modRevision(KeyRange.key(version.key())).isEqualTo(version.modRevision());
  }

  /** Compares {@link KeyValue#createRevision}. */
  public static NumberField createRevision(String key) {
    return createRevision(KeyRange.key(key));
  }

  /** Compares {@link KeyValue#createRevision}. */
  public static NumberField createRevision(KeyRange keys) {
    return new NumberField(keys, CompareTarget.CREATE, (it, n) -> it.setCreateRevision(n));
  }

  /** Compares {@link KeyValue#modRevision}. */
  public static NumberField modRevision(String key) {
    return modRevision(KeyRange.key(key));
  }

  /** Compares {@link KeyValue#modRevision}. */
  public static NumberField modRevision(KeyRange keys) {
    return new NumberField(keys, CompareTarget.MOD, (it, n) -> it.setModRevision(n));
  }

  /** Compares {@link KeyValue#version}. */
  public static NumberField version(String key) {
    return version(KeyRange.key(key));
  }

  /** Compares {@link KeyValue#version}. */
  public static NumberField version(KeyRange keys) {
    return new NumberField(keys, CompareTarget.VERSION, (it, n) -> it.setVersion(n));
  }

  /** Compares {@link KeyValue#lease}. */
  public static NumberField lease(String key) {
    return lease(KeyRange.key(key));
  }

  /** Compares {@link KeyValue#lease}. */
  public static NumberField lease(KeyRange keys) {
    return new NumberField(keys, CompareTarget.LEASE, (it, n) -> it.setLease(n));
  }

  /** Compares {@link KeyValue#value}. */
  public static ValueField value(String key) {
    return value(KeyRange.key(key));
  }

  /** Compares {@link KeyValue#value}. */
  public static ValueField value(KeyRange keys) {
    return new ValueField(keys);
  }

  private static io.mooring.api.etcdserverpb.Compare.Builder begin(
      KeyRange keys, CompareTarget target, CompareResult result) {
    return io.mooring.api.etcdserverpb.Compare.newBuilder()
        .setKey(keys.start)
        .setRangeEnd(keys.end)
        .setTarget(target)
        .setResult(result);
  }

  /** A numeric field of a key, used as the left-hand side of a condition. */
  public static final class NumberField {

    private final KeyRange keys;
    private final CompareTarget target;
    private final BiConsumer<io.mooring.api.etcdserverpb.Compare.Builder, Long> setter;

    private NumberField(
        KeyRange keys,
        CompareTarget target,
        BiConsumer<io.mooring.api.etcdserverpb.Compare.Builder, Long> setter) {
      this.keys = keys;
      this.target = target;
      this.setter = setter;
    }

    /** True if the field equals the number. */
    public Compare isEqualTo(long number) {
      return compare(CompareResult.EQUAL, number);
    }

    /** True if the field does not equal the number. */
    public Compare isNotEqualTo(long number) {
      return compare(CompareResult.NOT_EQUAL, number);
    }

    /** True if the field is less than the number. */
    public Compare isLessThan(long number) {
      return compare(CompareResult.LESS, number);
    }

    /** True if the field is greater than the number. */
    public Compare isGreaterThan(long number) {
      return compare(CompareResult.GREATER, number);
    }

    private Compare compare(CompareResult result, long number) {
      var compare = begin(keys, target, result);
      setter.accept(compare, number);
      return new Compare(compare.build());
    }
  }

  /** The value of a key, used as the left-hand side of a condition. */
  public static final class ValueField {

    private final KeyRange keys;

    private ValueField(KeyRange keys) {
      this.keys = keys;
    }

    /** True if the value equals this text. */
    public Compare isEqualTo(String value) {
      return isEqualTo(Bytes.of(value));
    }

    /** True if the value equals these bytes. */
    public Compare isEqualTo(Bytes value) {
      return compare(CompareResult.EQUAL, value);
    }

    /** True if the key exists and has a different value. */
    public Compare isNotEqualTo(String value) {
      return isNotEqualTo(Bytes.of(value));
    }

    /** True if the key exists and has a different value. */
    public Compare isNotEqualTo(Bytes value) {
      return compare(CompareResult.NOT_EQUAL, value);
    }

    /** True if the value sorts before the UTF-8 bytes of this text. */
    public Compare isLessThan(String value) {
      return isLessThan(Bytes.of(value));
    }

    /** True if the value sorts before these bytes. */
    public Compare isLessThan(Bytes value) {
      return compare(CompareResult.LESS, value);
    }

    /** True if the value sorts after the UTF-8 bytes of this text. */
    public Compare isGreaterThan(String value) {
      return isGreaterThan(Bytes.of(value));
    }

    /** True if the value sorts after these bytes. */
    public Compare isGreaterThan(Bytes value) {
      return compare(CompareResult.GREATER, value);
    }

    private Compare compare(CompareResult result, Bytes value) {
      return new Compare(begin(keys, CompareTarget.VALUE, result).setValue(value.proto).build());
    }
  }
}
