package io.mooring.bench.target;

import io.mooring.loadclient.Endpoint;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An external server or cluster, which the benchmark neither starts nor stops. Its CPU time and
 * memory use are unknown.
 */
public record ExternalServer(String name, List<Endpoint> endpoints) implements Target {

  @Override
  public List<Long> processes() {
    return List.of();
  }

  @Override
  public String command() {
    return endpoints.stream().map(Endpoint::toString).collect(Collectors.joining(","));
  }

  @Override
  public void close() {
    // The benchmark does not own this server.
  }
}
