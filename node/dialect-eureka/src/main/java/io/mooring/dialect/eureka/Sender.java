package io.mooring.dialect.eureka;

/** The origin of a registration, heartbeat or cancellation. */
enum Sender {
  /** The instance itself, or an operator. */
  CLIENT,
  /** A Eureka server that is replicating a request from one of its own clients. */
  PEER;

  /** The header that Eureka servers set to "true" on replicated requests. */
  static final String REPLICATION_HEADER = "x-netflix-discovery-replication";
}
