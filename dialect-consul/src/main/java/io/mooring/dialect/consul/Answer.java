package io.mooring.dialect.consul;

import io.mooring.dialect.HttpReply;

/**
 * The result of a query.
 *
 * @param index the revision of its last change, as far as that is known
 * @param revision that of the state which was read
 */
record Answer(HttpReply reply, long index, long revision) {}
