package io.mooring.dialect.eureka;

/** Who has sent a registration, a heartbeat or a cancel. */
enum Sender {
  /** The instance itself, or an operator. */
  CLIENT,
  /** An Eureka server that replicates what its own client has sent. */
  PEER;

  /** The header by which Eureka's servers mark a replicated request, with the value "true". */
  static final String REPLICATION_HEADER = "x-netflix-discovery-replication";
}
