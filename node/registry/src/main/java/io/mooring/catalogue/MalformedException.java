package io.mooring.catalogue;

/**
 * Thrown when a key or its value cannot be decoded. The message gives the reason, and never quotes
 * the key or the value.
 */
final class MalformedException extends Exception {

  private static final long serialVersionUID = 1;

  MalformedException(String reason) {
    super(reason, null, false, false);
  }

  String reason() {
    return String.valueOf(getMessage());
  }
}
