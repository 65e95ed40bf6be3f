package io.mooring.member.datadir;

/**
 * The ids of a member and of its cluster, to which a data directory belongs for ever.
 *
 * @param clusterId unsigned
 * @param memberId unsigned
 */
public record Identity(long clusterId, long memberId) {}
