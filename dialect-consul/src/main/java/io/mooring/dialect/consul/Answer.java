package io.mooring.dialect.consul;

import io.mooring.registry.web.HttpReply;

/**
 * The result of a read that has an index.
 *
 * @param index the revision of the result's last change, or a later one if that is not known
 * @param revision that of the state which was read
 */
record Answer(HttpReply reply, long index, long revision) {

  Answer withIndex(long other) {
    return new Answer(reply, other, revision);
  }

  boolean hasContentOf(Answer other) {
    return reply.hasContentOf(other.reply);
  }
}
