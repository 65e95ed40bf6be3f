package io.mooring.net.client;

import io.mooring.base.StartException;

/** A member did not answer, or could not do now what it was asked for. The same may work later. */
public final class MemberException extends StartException {

  private static final long serialVersionUID = 1L;

  public MemberException(String message) {
    super(message);
  }
}
