package io.mooring.backup.bolt;

import java.io.IOException;

/**
 * Thrown if a file is corrupt or is not a bbolt database. If a specific page is at fault, the
 * message names the page and its offset.
 */
public final class BoltException extends IOException {

  private static final long serialVersionUID = 1;

  BoltException(String message) {
    super(message);
  }
}
