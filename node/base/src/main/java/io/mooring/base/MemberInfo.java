package io.mooring.base;

/**
 * This member's identity and versions, as reported to clients and operators.
 *
 * @param clusterId the cluster ID, unsigned
 * @param memberId the member ID, unsigned
 * @param etcdVersion the etcd release whose API this member serves, such as {@code 3.7.1}
 * @param clusterVersion the version that all members support, such as {@code 3.7.0}
 * @param ownVersion the Mooring release
 * @param engine the storage engine's name
 */
public record MemberInfo(
    long clusterId,
    long memberId,
    String etcdVersion,
    String clusterVersion,
    String ownVersion,
    String engine) {}
