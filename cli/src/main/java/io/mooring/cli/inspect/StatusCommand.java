package io.mooring.cli.inspect;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberHttp;
import io.mooring.cli.command.MemberText;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.Table;
import io.mooring.client.BlockingClient;
import io.mooring.client.Member;
import io.mooring.client.MemberStatus;
import io.mooring.client.MooringException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** The command {@code mooring status}. */
@CommandLine.Command(
    name = "status",
    description = {
      "Prints the role, release, revision and size of each member of a cluster.",
      "",
      "It asks the endpoints, and the other members at their client URLs. The exit code is 1 if one"
          + " does not answer, knows no leader or has an alarm."
    })
public final class StatusCommand extends ClientCommand {

  private static final int VERSION_TIMEOUT_MS = 3_000;

  /** The answer of a member, or why there is none. */
  private record Answer(
      String url, @Nullable MemberStatus status, @Nullable RuntimeException failure) {

    boolean isOf(Member member) {
      return status == null ? member.clientUrls().contains(url) : status.memberId() == member.id();
    }

    boolean hasLeader() {
      return status != null && status.leaderId() != 0;
    }
  }

  @Override
  protected boolean printsTable() {
    return true;
  }

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    List<Answer> answers = new ArrayList<>(ask(cluster, cluster.endpoints()));
    // Without a leader nobody can tell the members, and the endpoints are all there is to show.
    List<Member> members =
        answers.stream().anyMatch(Answer::hasLeader)
            ? cluster.await(cluster.client().cluster().members())
            : List.of();
    List<String> others =
        members.stream()
            .filter(member -> answers.stream().noneMatch(answer -> answer.isOf(member)))
            .flatMap(member -> member.clientUrls().stream().limit(1))
            .toList();
    answers.addAll(ask(cluster, others));
    answers.sort(Comparator.comparing(answer -> name(answer, members)));
    List<String> problems = new ArrayList<>();
    Table table =
        new Table("NAME", "ENDPOINT", "ID", "ROLE", "VERSION", "TERM", "REVISION", "SIZE");
    for (Answer answer : answers) {
      List<String> errors = errors(answer, cluster);
      problems.addAll(errors);
      String release = release(answer, cluster);
      if (json()) {
        JsonObject object = object(answer, members).put("release", release).put("errors", errors);
        invocation.out().println(SafeText.json(object));
      } else {
        table.add(row(answer, members, release));
      }
    }
    if (!json() && answers.stream().anyMatch(answer -> answer.status != null)) {
      invocation.out().print(table);
    }
    members.stream()
        .filter(member -> member.clientUrls().isEmpty())
        .forEach(member -> problems.add("member %x has not started yet".formatted(member.id())));
    problems.forEach(problem -> invocation.err().println("mooring: " + SafeText.of(problem)));
    return problems.isEmpty() ? 0 : 1;
  }

  /** Asks all members at once. */
  private static List<Answer> ask(RemoteCluster cluster, List<String> urls) {
    List<CompletableFuture<MemberStatus>> calls = new ArrayList<>();
    for (String url : urls) {
      try {
        calls.add(cluster.client().cluster().status(url));
      } catch (IllegalArgumentException unusable) {
        calls.add(CompletableFuture.failedFuture(unusable));
      }
    }
    List<Answer> answers = new ArrayList<>();
    for (int i = 0; i < urls.size(); i++) {
      try {
        answers.add(new Answer(urls.get(i), BlockingClient.await(calls.get(i)), null));
      } catch (MooringException | IllegalArgumentException e) {
        answers.add(new Answer(urls.get(i), null, e));
      }
    }
    return answers;
  }

  /**
   * Returns the release of a member; empty if it cannot be known. The status has only the version
   * of etcd's API, which stays the same from one release of Mooring to the next.
   */
  private static String release(Answer answer, RemoteCluster cluster) {
    if (answer.status == null || !answer.url.startsWith("http")) {
      return "";
    }
    try {
      HttpURLConnection request =
          MemberHttp.open(cluster, answer.url + "/version", VERSION_TIMEOUT_MS);
      JsonObject page = MemberHttp.send(request, null).body();
      if (page.getValue("mooring") instanceof String release) {
        return release;
      }
      return page.getValue("etcdserver") instanceof String release ? "etcd-" + release : "";
    } catch (IOException e) {
      return ""; // with --listen-client-http-urls, this URL serves gRPC alone
    }
  }

  private static String name(Answer answer, List<Member> members) {
    return members.stream().filter(answer::isOf).map(Member::name).findFirst().orElse("");
  }

  private static List<String> errors(Answer answer, RemoteCluster cluster) {
    MemberStatus status = answer.status;
    if (status == null) {
      RuntimeException failure =
          answer.failure instanceof MooringException known
              ? cluster.explain(known)
              : answer.failure;
      return List.of(String.valueOf(failure == null ? null : failure.getMessage()));
    }
    boolean unsaid = !answer.hasLeader() && status.errors().isEmpty();
    return (unsaid ? Stream.of("no leader") : status.errors().stream())
        .map(error -> answer.url + ": " + error.strip())
        .toList();
  }

  private static List<String> row(Answer answer, List<Member> members, String release) {
    MemberStatus status = answer.status;
    if (status == null) {
      return List.of(name(answer, members), answer.url, "", "no answer");
    }
    return List.of(
        name(answer, members),
        answer.url,
        Long.toHexString(status.memberId()),
        MemberText.role(status),
        release,
        Long.toString(status.raftTerm()),
        Long.toString(status.revision()),
        MemberText.size(status));
  }

  private static JsonObject object(Answer answer, List<Member> members) {
    JsonObject object =
        new JsonObject().put("name", name(answer, members)).put("endpoint", answer.url);
    MemberStatus status = answer.status;
    return status == null
        ? object
        : object
            .put("id", Long.toHexString(status.memberId()))
            .put("cluster_id", Long.toHexString(status.clusterId()))
            .put("role", MemberText.role(status))
            .put("version", status.version())
            .put("term", status.raftTerm())
            .put("index", status.raftIndex())
            .put("applied_index", status.raftAppliedIndex())
            .put("revision", status.revision())
            .put("size_bytes", status.sizeBytes());
  }
}
