package io.mooring.bench.load;

import io.netty.buffer.ByteBuf;

/** Lease operations. */
final class Leases {

  /** Far longer than a benchmark, so that no lease expires. */
  static final long TTL_SECONDS = 86_400;

  private Leases() {}

  /** Writes a request to grant a lease with the given ID. */
  static void writeGrant(ByteBuf out, long id) {
    Protobuf.writeNumber(out, 1, TTL_SECONDS);
    Protobuf.writeNumber(out, 2, id);
  }

  static void writeRevoke(ByteBuf out, long id) {
    Protobuf.writeNumber(out, 1, id);
  }

  /** Renews a random lease. */
  record Renew(Style style, int leases) implements Operation {
    @Override
    public String path(OperationState state) {
      return "/etcdserverpb.Lease/LeaseKeepAlive";
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      Protobuf.writeNumber(out, 1, FIRST_LEASE + state.pick(leases));
    }

    @Override
    public void read(ByteBuf reply, OperationState state) {
      long ttlSeconds = Protobuf.peekNumber(reply, 3);
      if (ttlSeconds != TTL_SECONDS) {
        state.error = "a renewed lease has a TTL of " + ttlSeconds + " s instead of " + TTL_SECONDS;
      }
    }
  }

  /** Grants a lease and revokes it. */
  record GrantAndRevoke() implements Writes.Write {
    @Override
    public String path(OperationState state) {
      return state.step == 0 ? "/etcdserverpb.Lease/LeaseGrant" : "/etcdserverpb.Lease/LeaseRevoke";
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      long id = FIRST_LEASE - 1 - state.client;
      if (state.step == 0) {
        writeGrant(out, id);
      } else {
        writeRevoke(out, id);
      }
    }

    @Override
    public boolean finishStep(OperationState state) {
      return state.step == 1 || state.error != null;
    }
  }
}
