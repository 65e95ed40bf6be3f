package io.mooring.dialect.eureka;

import io.mooring.config.DialectFlags;
import io.mooring.config.Flag;
import java.util.List;

/** The flags of Eureka's protocol. */
public final class EurekaFlags implements DialectFlags {

  static final String NAME = "eureka";
  static final String PEERS = "peers";

  private static final String URL =
      "https?://(([\\w.~!$&'()*+;=:-]++|%[0-9A-Fa-f]{2})++@)?"
          + "([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:.]+])"
          + "(:(6[0-4][0-9]{3}|65[0-4][0-9]{2}|[1-5]?[0-9]{1,4}))?(/[\\w./-]*)?";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public List<Option> options() {
    return List.of(
        new Option(
            PEERS,
            Flag.Kind.SECRET,
            "",
            "URLs of all Eureka servers that get Mooring's instances, with commas",
            "(" + URL + "(," + URL + ")*)?",
            "must be URLs like http://USER:PASSWORD@HOST:8761/eureka/, separated by commas"));
  }
}
