package io.mooring.catalogue;

/** A key or its value does not decode. The message is the reason, and quotes neither. */
final class MalformedException extends Exception {

  private static final long serialVersionUID = 1;

  MalformedException(String reason) {
    super(reason, null, false, false);
  }

  String reason() {
    return String.valueOf(getMessage());
  }
}
