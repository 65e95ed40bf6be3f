package io.mooring.apply;

import io.mooring.api.internalpb.IssueToken;

/** Receives the tokens that members issue to users. Called on the apply thread. */
@FunctionalInterface
public interface TokenSink {

  /**
   * Makes a token known to this member, before the client gets it.
   *
   * @param index log index of the command
   * @param authRevision revision of the auth tables at that moment
   */
  void issued(long index, IssueToken token, long authRevision);
}
