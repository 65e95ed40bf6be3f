package io.mooring.service.leader;

import static io.mooring.lease.LeaseWorld.MS;
import static io.mooring.lease.LeaseWorld.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.DelegateReport;
import io.mooring.api.testing.Covers;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseWorld;
import io.mooring.machine.auth.Caller;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RenewalForwarderTest {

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
    LeaderRouter router =
        new LeaderRouter(asked, new Members(world, new ArrayList<>()), askedId, SECOND);
    RenewalForwarder client =
        new RenewalForwarder(world.client, router, asked.expiry, asked.delegate);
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

  @Test
  void theRenewalsOfOneTurnTravelTogether(@TempDir Path directory) {
    Follower follower = new Follower(directory);
    List<Future<Long>> renewed =
        LongStream.rangeClosed(1, 10).mapToObj(follower.client::renew).toList();
    follower.world.sim.advance(100 * MS);

    assertThat(renewed).extracting(Future::result).containsOnly(60L);
    assertThat(follower.messages).containsExactly(10);
  }

  @Test
  void renewalsWaitOnlyOnceManyMessagesAreUnanswered(@TempDir Path directory) {
    Follower follower = new Follower(directory);
    follower.world.holdProofs(true);
    List<Future<Long>> renewed = new ArrayList<>();
    for (int id = 1; id <= 10; id++) {
      renewed.add(follower.client.renew(id));
      follower.world.sim.advance(MS);
    }
    assertThat(follower.messages).hasSize(8).containsOnly(1);

    follower.world.sim.advance(5 * MS);
    assertThat(follower.messages).hasSize(9).endsWith(2);

    follower.world.holdProofs(false);
    follower.world.sim.advance(100 * MS);
    assertThat(renewed).extracting(Future::result).containsOnly(60L);
  }

  /** The client loop of a member that does not lead, in a cluster with ten leases. */
  private static final class Follower {
    final LeaseWorld world;
    final List<Integer> messages = new ArrayList<>();
    final RenewalForwarder client;

    Follower(Path directory) {
      world = new LeaseWorld(1, directory);
      world.grantAll(10, 60);
      world.member(LeaseWorld.timing());
      LeaseWorld.Member asked = world.member(LeaseWorld.timing());
      world.lead(1);
      world.sim.advance(SECOND);
      LeaderRouter router = new LeaderRouter(asked, new Members(world, messages), asked.id, SECOND);
      client = new RenewalForwarder(world.client, router, asked.expiry, asked.delegate);
    }
  }

  /** Notes the number of renewals in each message. */
  private record Members(LeaseWorld world, List<Integer> messages) implements LeaderClient {
    @Override
    public Future<long[]> renew(Loop loop, long leaderId, long term, long[] ids, long timeoutNs) {
      messages.add(ids.length);
      return world.members.get((int) leaderId - 1).expiry.renewals().renew(loop, ids);
    }

    @Override
    public Future<Long> report(Loop loop, long leaderId, DelegateReport report, long timeoutNs) {
      throw new AssertionError("not called");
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
