package io.mooring.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.catalogue.Probe;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.net.http.DirectConsensus;
import io.mooring.raft.MemberLinks;
import io.mooring.registry.leader.Duties;
import io.mooring.registry.leader.MemberSurvey;
import io.mooring.service.call.OpenAccess;
import io.mooring.service.inquiry.Inquiries;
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
class WitnessesTest {

  private static final Probe PROBE =
      new Probe("http://127.0.0.1:1/", 60_000, 30_000, 1, 1, Probe.Options.DEFAULT);
  private static final Verdict FAILED = Verdict.critical("HTTP 503");

  private final SimScheduler clock = new SimScheduler(1);
  private final Loop loop = clock.loop("checks");
  private final List<Promise<String>> questions = new ArrayList<>();
  private DirectConsensus consensus;
  private Witnesses witnesses;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    consensus = new DirectConsensus(directory);
    consensus.applyNow(Commands.found(1, 2, 3));
    Inquiries inquiries =
        new Inquiries(
            1,
            OpenAccess.over(consensus, loop),
            (caller, memberId, question, timeoutNs) -> {
              Promise<String> answer = caller.promise();
              questions.add(answer);
              return answer.future();
            });
    Duties duties = new Duties(1, consensus::status);
    witnesses =
        new Witnesses(
            loop, new MemberSurvey.Cluster(1, consensus, new Connected(), duties, () -> inquiries));
  }

  @AfterEach
  void stop() {
    consensus.close();
  }

  @Test
  void oneWitnessIsEnoughIfItAnswersWithinASecond() {
    Future<Verdict> verdict = confirm(FAILED);
    pass(900);
    answer(0, Verdict.PASSING);
    pass(10_000);

    assertThat(verdict.result()).isEqualTo(Verdict.PASSING);
    assertThat(questions).hasSize(1);
  }

  @Test
  void theNextWitnessIsAskedAfterASecond() {
    Future<Verdict> verdict = confirm(FAILED);
    pass(1_100);
    assertThat(questions).hasSize(2);

    answer(1, Verdict.critical("HTTP 500"));
    assertThat(verdict.result()).isEqualTo(FAILED);
  }

  @Test
  void allAreAskedAtOnceIfTheInstanceWasSilent() {
    Future<Verdict> verdict = confirm(Verdict.UNREACHABLE);
    assertThat(questions).hasSize(2);

    answer(0, Verdict.UNREACHABLE);
    answer(1, Verdict.PASSING);
    assertThat(verdict.result()).isEqualTo(Verdict.PASSING);
  }

  private Future<Verdict> confirm(Verdict own) {
    Promise<Verdict> verdict = Promise.promise();
    loop.execute(() -> witnesses.confirm(PROBE, own).onComplete(verdict));
    clock.runReady();
    return verdict.future();
  }

  private void answer(int question, Verdict verdict) {
    questions.get(question).complete(JsonObject.of("answer", Witnesses.toJson(verdict)).encode());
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
