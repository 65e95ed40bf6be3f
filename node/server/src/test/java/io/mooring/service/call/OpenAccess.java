package io.mooring.service.call;

import io.mooring.auth.Tokens;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.Consensus;
import io.mooring.read.LeaseReader;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The access control of members whose clients send no tokens. */
public final class OpenAccess implements Tokens {

  private OpenAccess() {}

  /** Returns the access control over a consensus. */
  public static AccessControl over(Consensus consensus, Loop loop) {
    return over(consensus, new LeaseReader(loop, task -> false), new RenewalCache());
  }

  static AccessControl over(Consensus consensus, LeaseReader leases, RenewalCache renewals) {
    return new AccessControl(consensus, 1, new OpenAccess(), leases, renewals, new DenialLog());
  }

  @Override
  public @Nullable Caller verify(String token, View view) {
    throw new AssertionError("no client uses tokens");
  }

  @Override
  public Future<@Nullable Caller> verifyNew(Loop loop, long deadlineNs, String token, View view) {
    throw new AssertionError("no client uses tokens");
  }

  @Override
  public Future<String> issue(Loop loop, long deadlineNs, String user, View view) {
    throw new AssertionError("no client uses tokens");
  }
}
