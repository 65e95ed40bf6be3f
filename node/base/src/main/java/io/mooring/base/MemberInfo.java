package io.mooring.base;

/**
 * The identity and versions of this member, as clients and operators see them.
 *
 * @param clusterId unsigned
 * @param memberId unsigned
 * @param etcdVersion the etcd release whose API this member serves, such as {@code 3.7.1}
 * @param clusterVersion the version that all members support, such as {@code 3.7.0}
 * @param ownVersion the release of Mooring
 * @param engine the name of the storage engine
 */
public record MemberInfo(
    long clusterId,
    long memberId,
    String etcdVersion,
    String clusterVersion,
    String ownVersion,
    String engine) {}
