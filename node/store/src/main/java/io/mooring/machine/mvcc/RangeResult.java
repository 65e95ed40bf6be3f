package io.mooring.machine.mvcc;

/**
 * The fields of a Range response other than its key-values.
 *
 * @param count the number of keys in the range at that revision, ignoring the limit and filters
 * @param more whether the limit excluded key-values that pass the filters
 */
public record RangeResult(long count, boolean more) {}
