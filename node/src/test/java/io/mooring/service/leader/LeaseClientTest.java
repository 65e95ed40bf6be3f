package io.mooring.service.leader;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseWorld;
import io.mooring.machine.auth.Caller;
import io.vertx.core.Future;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeaseClientTest {

  /** The expiry is ignored in the next term, so the lease lives on, as in etcd. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  @Covers({"L5", "L6"})
  void aLateRenewalGoesToTheNextLeaderIfTheExpiryIsLost(int askedId, @TempDir Path directory) {
    LeaseWorld world = new LeaseWorld(1, directory);
    world.grantAll(1, 2);
    for (int i = 0; i < 3; i++) {
      world.member(LeaseWorld.timing());
    }
    LeaseWorld.Member asked = world.members.get(askedId - 1);
    LeaderRouter router = new LeaderRouter(asked, new Members(world), askedId, SECOND);
    LeaseClient client = new LeaseClient(world.client, router, asked.expiry);
    world.extraProposalNs = 2 * SECOND;
    world.lead(1);
    world.sim.runUntil(() -> world.proposals.stream().anyMatch(Command::hasExpireLeases), 100_000);

    Future<Long> late = client.renew(1);
    world.sim.advance(500 * MS);
    assertThat(late.isComplete()).isFalse();
    world.extraProposalNs = 0;
    world.lead(2);
    world.sim.advance(SECOND);
    assertThat(late.result()).isEqualTo(2);
    assertThat(world.expired).isEmpty();
  }

  private record Members(LeaseWorld world) implements LeaderClient {
    @Override
    public Future<long[]> renew(Loop loop, long leaderId, long[] ids, long timeoutNs) {
      return world.members.get((int) leaderId - 1).expiry.renew(loop, ids);
    }

    @Override
    public Future<Long> remainingNs(Loop loop, long leaderId, long leaseId, long timeoutNs) {
      throw new AssertionError("not called");
    }

    @Override
    public Future<MemberPromoteResponse> promote(
        Loop loop, long leaderId, Caller caller, MemberPromoteRequest request, long timeoutNs) {
      throw new AssertionError("not called");
    }
  }
}
