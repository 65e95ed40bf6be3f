package io.mooring.member.datadir;

/**
 * The member and cluster IDs to which a data directory permanently belongs.
 *
 * @param clusterId unsigned
 * @param memberId unsigned
 */
public record Identity(long clusterId, long memberId) {}
