package io.mooring.backup.bolt;

import java.io.IOException;

/** A file is not a bbolt database, or is damaged. The message names the page and its offset. */
public final class BoltException extends IOException {

  private static final long serialVersionUID = 1;

  BoltException(String message) {
    super(message);
  }
}
