package io.mooring.watch;

import io.mooring.base.WireBuffer;

/** Joins the parts of a response in memory, for a stream that can only write whole responses. */
public final class JoinedResponse implements WatchStream.PartialResponse {

  private final WatchStream stream;
  private final int responseBytes;
  private final WireBuffer joined = new WireBuffer(0);

  /** Starts a response of the given size. */
  public JoinedResponse(WatchStream stream, int responseBytes) {
    this.stream = stream;
    this.responseBytes = responseBytes;
  }

  @Override
  public boolean tryWrite(WireBuffer part) {
    joined.transferFrom(part);
    if (joined.size() == responseBytes) {
      stream.write(joined);
    }
    return true;
  }

  @Override
  public void abandon() {}
}
