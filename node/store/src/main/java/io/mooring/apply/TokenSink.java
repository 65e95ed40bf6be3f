package io.mooring.apply;

import io.mooring.api.internalpb.IssueToken;

/** Receives the tokens that members issue to users. Called on the apply thread. */
@FunctionalInterface
public interface TokenSink {

  /**
   * Registers a token with this member, before the client receives it.
   *
   * @param index the command's log index
   * @param authRevision the auth revision at that index
   */
  void onIssued(long index, IssueToken token, long authRevision);
}
