package io.mooring.registry;

/** The state of an instance, named as by the Java client. Only {@link #UP} takes traffic. */
public enum Status {
  UP,
  STARTING,
  DOWN,
  DRAINED
}
