package io.mooring.catalogue;

/** The state of an instance, named as by the Java client. Only {@link #UP} takes traffic. */
public enum Status {
  UP,
  STARTING,
  DOWN,
  DRAINED
}
