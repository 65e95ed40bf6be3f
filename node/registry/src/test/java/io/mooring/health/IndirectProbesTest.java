package io.mooring.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.catalogue.Probe;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.net.http.DirectConsensus;
import io.mooring.raft.MemberLinks;
import io.mooring.registry.leader.MemberSurvey;
import io.mooring.registry.leader.TaskAssignment;
import io.mooring.service.call.OpenAccess;
import io.mooring.service.inquiry.PeerQueries;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How many of two other members are asked, by a simulated clock. */
class IndirectProbesTest {

  private static final Probe PROBE =
      new Probe("http://127.0.0.1:1/", 60_000, 30_000, 1, 1, Probe.Options.DEFAULT);
  private static final ProbeResult FAILED = ProbeResult.critical("HTTP 503");

  private final SimScheduler clock = new SimScheduler(1);
  private final Loop loop = clock.loop("checks");
  private final List<Promise<String>> questions = new ArrayList<>();
  private DirectConsensus consensus;
  private IndirectProbes witnesses;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    consensus = new DirectConsensus(directory);
    consensus.applyNow(Commands.found(1, 2, 3));
    PeerQueries inquiries =
        new PeerQueries(
            1,
            OpenAccess.over(consensus, loop),
            (caller, memberId, question, timeoutNs) -> {
              Promise<String> answer = caller.promise();
              questions.add(answer);
              return answer.future();
            });
    TaskAssignment duties = new TaskAssignment(1, consensus::status);
    witnesses =
        new IndirectProbes(
            loop, new MemberSurvey.Cluster(1, consensus, new Connected(), duties, () -> inquiries));
  }

  @AfterEach
  void stop() {
    consensus.close();
  }

  @Test
  void oneWitnessIsEnoughIfItAnswersWithinASecond() {
    Future<ProbeResult> verdict = confirm(FAILED);
    pass(900);
    answer(0, ProbeResult.PASSING);
    pass(10_000);

    assertThat(verdict.result()).isEqualTo(ProbeResult.PASSING);
    assertThat(questions).hasSize(1);
  }

  @Test
  void theNextWitnessIsAskedAfterASecond() {
    Future<ProbeResult> verdict = confirm(FAILED);
    pass(1_100);
    assertThat(questions).hasSize(2);

    answer(1, ProbeResult.critical("HTTP 500"));
    assertThat(verdict.result()).isEqualTo(FAILED);
  }

  @Test
  void allAreAskedAtOnceIfTheInstanceWasSilent() {
    Future<ProbeResult> verdict = confirm(ProbeResult.UNREACHABLE);
    assertThat(questions).hasSize(2);

    answer(0, ProbeResult.UNREACHABLE);
    answer(1, ProbeResult.PASSING);
    assertThat(verdict.result()).isEqualTo(ProbeResult.PASSING);
  }

  private Future<ProbeResult> confirm(ProbeResult own) {
    Promise<ProbeResult> verdict = Promise.promise();
    loop.execute(() -> witnesses.confirm(PROBE, own).onComplete(verdict));
    clock.runReady();
    return verdict.future();
  }

  private void answer(int question, ProbeResult verdict) {
    questions
        .get(question)
        .complete(JsonObject.of("answer", IndirectProbes.toJson(verdict)).encode());
    clock.runReady();
  }

  private void pass(long ms) {
    clock.advance(TimeUnit.MILLISECONDS.toNanos(ms));
  }

  private static final class Connected implements MemberLinks {
    @Override
    public long connectedNs(long memberId) {
      return 1;
    }

    @Override
    public long matchIndex(long memberId) {
      return 0;
    }
  }
}
