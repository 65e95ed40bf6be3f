package io.mooring.dialect.eureka;

import io.mooring.dialect.Flags;
import java.util.List;

/** Command-line flags of the Eureka API. */
public final class EurekaFlags extends Flags {

  static final String NAME = "eureka";
  static final String PEERS = "peers";

  private static final String USER_INFO = "([\\w.~!$&'()*+;=:-]++|%[0-9A-Fa-f]{2})++@";
  private static final String HOST = "[A-Za-z0-9.-]+|\\[[0-9A-Fa-f:.]+]";
  private static final String PORT = "6[0-4][0-9]{3}|65[0-4][0-9]{2}|[1-5]?[0-9]{1,4}";
  private static final String PATH = "/[\\w./-]*";
  private static final String URL =
      "https?://(%s)?(%s)(:(%s))?(%s)?".formatted(USER_INFO, HOST, PORT, PATH);

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public List<Option> options() {
    return List.of(
        secret(
            PEERS,
            "",
            "Comma-separated URLs of all Eureka servers to replicate instances with.",
            "(" + URL + "(," + URL + ")*)?",
            "must be URLs like http://USER:PASSWORD@HOST:8761/eureka/, separated by commas"));
  }
}
