package io.mooring.machine.mvcc;

/**
 * The fields of a Range reply besides its key-values.
 *
 * @param count number of keys in the range at that revision, regardless of limit and filters
 * @param more whether the limit left out key-values that pass the filters
 */
public record RangeResult(long count, boolean more) {}
