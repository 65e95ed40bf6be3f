package io.mooring.dialect.consul;

import io.mooring.client.internal.Namespace;

/**
 * What the flags decide.
 *
 * @param namespace that of requests which name none
 * @param sharedNode whether all callers are one node; otherwise each address is one
 */
record Site(Namespace namespace, String datacenter, boolean sharedNode) {

  static final String SHARED_NODE = "mooring";
}
