package io.mooring.check;

/**
 * A value that a client saw, and the revision that wrote it.
 *
 * @param value the value, unique among all written values
 * @param modRevision the mod revision that the store reported
 */
public record Version(String value, long modRevision) {}
