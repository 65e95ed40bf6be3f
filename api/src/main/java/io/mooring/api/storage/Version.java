package io.mooring.api.storage;

import org.jspecify.annotations.Nullable;

/**
 * One version of a key, on the heap. The arrays may be retained freely and must never be modified.
 *
 * @param key the user key, at least 1 byte long
 * @param createRevision the main revision of the put that created the key
 * @param modRevision the main revision of the put that wrote this version
 * @param modSub the position of that put within its revision
 * @param version the number of puts since the key was created, starting at 1
 * @param leaseId the attached lease, or 0 for none
 * @param payload bytes that are opaque to the engine; null only if the read did not request the
 *     payload
 */
@SuppressWarnings("ArrayRecordComponent") // arrays are immutable, and never compared by identity
public record Version(
    byte[] key,
    long createRevision,
    long modRevision,
    int modSub,
    long version,
    long leaseId,
    byte @Nullable [] payload) {}
