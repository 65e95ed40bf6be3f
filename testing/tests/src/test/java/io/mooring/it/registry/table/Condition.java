package io.mooring.it.registry.table;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.registry.table.Request.Api.CONSUL;
import static java.util.concurrent.CompletableFuture.runAsync;
import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Auth;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import io.mooring.it.registry.table.Sample.Kind;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A column of the table. Its methods are called in their order here: {@link #prepare} for all
 * trials before {@link #begin}, and then {@link #send} for one after the other.
 */
abstract class Condition {

  private static final int CALLERS = 16;

  final Site site;

  private Condition(Site site) {
    this.site = site;
  }

  void prepare(Trial trial) {
    trial.prepare(trial.sample.steps());
  }

  void begin() {}

  /** Makes the call of a trial, and returns all answers. */
  List<Answer> send(Trial trial) {
    return List.of(trial.send(site.target, 1));
  }

  /** Returns whether the condition is a reason for these answers, although not all say "done". */
  boolean excuses(Sample sample, List<Answer> answers) {
    return false;
  }

  void end() {}

  /** Runs some work for each of the callers at once, and returns their results. */
  final <T> List<T> fromAllCallers(IntFunction<T> work) {
    List<CompletableFuture<T>> callers =
        IntStream.range(0, CALLERS)
            .mapToObj(caller -> supplyAsync(() -> work.apply(caller), site.threads))
            .toList();
    return callers.stream().map(CompletableFuture::join).toList();
  }

  /** Users are turned on after the steps of the samples, and then change without a pause. */
  static final class ChangingUsers extends Condition {
    private final Auth auth = site.root.auth();
    private volatile boolean ended;
    private CompletableFuture<Void> changes;

    ChangingUsers(Site site) {
      super(site);
    }

    @Override
    void begin() {
      for (String user : List.of("root", Site.USER)) {
        await(auth.addUser(user, Site.PASSWORD));
        await(auth.addRole(user));
        await(auth.grantRole(user, user));
      }
      Permission all = Permission.of(Permission.Access.READ_WRITE, KeyRange.prefix("/"));
      await(auth.grantPermission(Site.USER, all));
      await(auth.enable());
      changes = runAsync(this::change, site.threads);
    }

    private void change() {
      while (!ended) {
        await(auth.addUserWithoutPassword("guest"));
        await(auth.deleteUser("guest"));
      }
    }

    @Override
    void end() {
      ended = true;
      changes.join();
    }
  }

  /** The disk of a member is full, and so the alarm NOSPACE is raised. */
  static final class FullStore extends Condition {

    FullStore(Site site) {
      super(site);
    }

    @Override
    void begin() {
      site.target.fillDisk();
    }

    @Override
    boolean excuses(Sample sample, List<Answer> answers) {
      return sample.kind() == Kind.WRITE && answers.get(0).text().contains("space exceeded");
    }

    // It does not end: all is deregistered in the full store, too.
  }

  /** Sixteen callers make the same call, at all members. */
  static final class Contention extends Condition {
    /** Of each caller, if the values differ: the losers of one round meet the next. */
    private static final int ROUNDS = 6;

    Contention(Site site) {
      super(site);
    }

    @Override
    List<Answer> send(Trial trial) {
      site.cluster.members().forEach(site::catchUp);
      return fromAllCallers(caller -> rounds(trial, caller)).stream()
          .flatMap(List::stream)
          .toList();
    }

    private List<Answer> rounds(Trial trial, int caller) {
      ClusterMember member = site.cluster.member(caller % site.cluster.members().size());
      boolean repeats = trial.sample.call().varies() && !trial.sample.conditional();
      return IntStream.range(0, repeats ? ROUNDS : 1)
          .mapToObj(round -> trial.send(member, 1 + round * CALLERS + caller))
          .toList();
    }

    @Override
    boolean excuses(Sample sample, List<Answer> answers) {
      return sample.conditional()
          && answers.stream().anyMatch(Answer::isDone)
          && answers.stream().noneMatch(Answer::isFailed);
    }
  }

  /** The member gets the call before it has applied the last step, since its disk stalls. */
  static final class LaggingMember extends Condition {
    /** Time for the call to arrive. If it takes longer, the trial only proves less. */
    private static final long STALL_MS = 40;

    LaggingMember(Site site) {
      super(site);
    }

    @Override
    void prepare(Trial trial) {
      trial.prepare(trial.sample.steps().subList(0, knownSteps(trial.sample)));
    }

    /** The steps of the Java client go through the member, so it cannot miss them. */
    private static int knownSteps(Sample sample) {
      int count = sample.steps().size();
      return sample.call() instanceof JavaCall ? count : Math.max(0, count - 1);
    }

    @Override
    List<Answer> send(Trial trial) {
      List<Call> steps = trial.sample.steps();
      site.catchUp(site.target);
      site.target.slowDisk(Duration.ofHours(1));
      CompletableFuture<Answer> answer;
      try {
        await(site.root.put("/lag", trial.name));
        trial.prepare(steps.subList(knownSteps(trial.sample), steps.size()));
        answer = supplyAsync(() -> trial.send(site.target, 1), site.threads);
        answer.copy().completeOnTimeout(null, STALL_MS, TimeUnit.MILLISECONDS).join();
      } finally {
        site.target.restoreDisk();
      }
      return List.of(answer.join());
    }

    @Override
    boolean excuses(Sample sample, List<Answer> answers) {
      return sample.kind() == Kind.READ && !answers.get(0).isFailed();
    }

    @Override
    void end() {
      await(site.root.delete("/lag"));
    }
  }

  /** The leadership moves during the call. A caller that gets an error repeats its call. */
  static final class ChangingLeader extends Condition {
    private static final int ATTEMPTS = 5;

    ChangingLeader(Site site) {
      super(site);
    }

    @Override
    List<Answer> send(Trial trial) {
      site.catchUp(site.target);
      ClusterMember leader = site.cluster.leader();
      List<ClusterMember> members = site.cluster.members();
      ClusterMember next = members.get((members.indexOf(leader) + 1) % members.size());
      CompletableFuture<Void> move =
          site.root.cluster().moveLeader(leader.clientUrl().toString(), next.id());
      List<Answer> answers = new ArrayList<>(List.of(trial.send(site.target, 1)));
      move.exceptionally(notMoved -> null).join();
      while (answers.get(answers.size() - 1).isFailed() && answers.size() < ATTEMPTS) {
        answers.add(trial.send(site.target, 1));
      }
      return answers;
    }

    /** The call that has failed may have had its effect. */
    @Override
    boolean excuses(Sample sample, List<Answer> answers) {
      Answer last = answers.get(answers.size() - 1);
      return answers.size() > 1 && (last.isDone() || (sample.conditional() && !last.isFailed()));
    }
  }

  /** Another namespace has reached its limits of instances, sessions and waiting queries. */
  static final class NoisyNeighbour extends Condition {
    private static final int MAX_QUERIES = 200;

    private final JsonClient noisy = CONSUL.client(site.target, "noisy");

    NoisyNeighbour(Site site) {
      super(site);
      String large =
          "{\"Name\":\"big\",\"ID\":\"%d\",\"Meta\":{\"x\":\"" + "x".repeat(20_000) + "\"}}";
      assertThat(untilRefused("agent/service/register", large)).contains("catalog");
      assertThat(untilRefused("session/create", "{}")).contains("session limit reached");
      assertThat(noisy.send("PUT /v1/kv/large", "x".repeat(400_000)).body()).isEqualTo("true");
    }

    /** Returns the first refusal. */
    private String untilRefused(String path, String body) {
      AtomicInteger count = new AtomicInteger();
      return fromAllCallers(
              caller -> {
                HttpResponse<String> reply;
                do {
                  String numbered = body.replace("%d", "i" + count.incrementAndGet());
                  reply = noisy.send("PUT /v1/" + path, numbered);
                } while (reply.statusCode() == 200);
                return reply.body();
              })
          .toString();
    }

    /** The queries differ, so each keeps a reply of its own. They wait until the cluster stops. */
    @Override
    void begin() {
      String index = noisy.get("/v1/kv/large").headers().firstValue("X-Consul-Index").orElseThrow();
      for (int i = 0; i < MAX_QUERIES; i++) {
        URI query = noisy.url().resolve("/v1/kv/large?ns=noisy&index=" + index + "&own=" + i);
        HttpResponse<String> refusal =
            noisy
                .http()
                .sendAsync(HttpRequest.newBuilder(query).build(), BodyHandlers.ofString())
                .completeOnTimeout(null, 50, TimeUnit.MILLISECONDS)
                .join();
        if (refusal != null) {
          assertThat(refusal.statusCode()).as(refusal.body()).isEqualTo(429);
          return;
        }
      }
      throw new AssertionError("no waiting query was refused");
    }
  }
}
