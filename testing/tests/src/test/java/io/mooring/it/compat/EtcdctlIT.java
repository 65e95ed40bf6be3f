package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.golden.GoldenFile;
import io.mooring.it.ServerProcess;
import io.mooring.testing.Etcdctl;
import io.mooring.testing.Etcdctl.Running;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs sessions of the real {@code etcdctl} and compares them with transcripts. The transcripts
 * show the answers of real etcd, which the long run "full" checks. To write them again, use {@code
 * -Dgolden.rewrite=true -Dit.test=EtcdctlIT#etcdAnswersAsWritten}.
 */
class EtcdctlIT {

  private static final String TRANSCRIPTS = "io/mooring/it/compat/etcdctl";

  /**
   * One engine is enough here: other tests compare the engines by direct calls, which are cheaper
   * than processes.
   */
  private static final String ENGINE = System.getProperty("etcdctl.engine", "lmdb");

  private static final Duration LIMIT = Duration.ofSeconds(30);

  @TempDir Path temp;

  @Test
  @Tag("full")
  void etcdAnswersAsWritten() {
    for (Path transcript : GoldenFile.in(TRANSCRIPTS)) {
      try (ServerProcess etcd = ServerProcess.etcd(temp.resolve(transcript.getFileName()))) {
        play(transcript, etcd.clientPort());
      }
    }
  }

  @Test
  @Tag("gate")
  void mooringAnswersAsWritten() {
    for (Path transcript : GoldenFile.in(TRANSCRIPTS)) {
      try (TestNode mooring = TestNode.start(temp.resolve(transcript.getFileName()), ENGINE)) {
        play(transcript, mooring.clientPort());
      }
    }
  }

  private static void play(Path transcript, int clientPort) {
    try (EtcdctlTranscript player = new EtcdctlTranscript(new Etcdctl(clientPort))) {
      GoldenFile.check(transcript, player);
    }
  }

  @Test
  @Tag("gate")
  void showsEndpointStatusAndMember() {
    try (TestNode mooring = TestNode.start(temp, "memory")) {
      Etcdctl etcdctl = new Etcdctl(mooring.clientPort());
      String endpoint = "127.0.0.1:" + mooring.clientPort();
      assertThat(etcdctl.run("endpoint", "health").text())
          .startsWith(endpoint + " is healthy: successfully committed proposal: took = ");
      // endpoint, id, version, size, leader, learner, term, index, applied index, errors
      String[] status = etcdctl.run("endpoint", "status").text().split(", ?", -1);
      assertThat(status).hasSize(10);
      assertThat(status[0]).isEqualTo(endpoint);
      assertThat(status[1]).matches("[0-9a-f]{1,16}");
      assertThat(status[2]).matches("3\\.7\\.\\d+");
      assertThat(status[4]).isEqualTo("true");
      assertThat(status[5]).isEqualTo("false");
      assertThat(status[9]).isEmpty();
      String[] member = etcdctl.run("member", "list").text().split(", ", -1);
      assertThat(member).hasSize(6);
      assertThat(member[0]).isEqualTo(status[1]);
      assertThat(member[1]).isEqualTo("started");
      assertThat(member[2]).isEqualTo("default");
      assertThat(member[3]).startsWith("http://");
      assertThat(member[4]).startsWith("http://127.0.0.1:");
      assertThat(member[5]).isEqualTo("false");
    }
  }

  @Test
  @Tag("gate")
  void aSnapshotIsAFileWithADigest() throws Exception {
    try (TestNode mooring = TestNode.start(temp.resolve("data"), "memory")) {
      Path snapshot = temp.resolve("snapshot");
      Etcdctl etcdctl = new Etcdctl(mooring.clientPort());
      assertThat(etcdctl.run("put", "saved", "value").text()).isEqualTo("OK");
      assertThat(etcdctl.run("snapshot", "save", snapshot.toString()).exitCode()).isZero();
      assertThat(Files.size(snapshot) % 4096).isEqualTo(32);
    }
  }

  /** etcdctl resumes its watch after a server crash, without missing or repeating an event. */
  @Test
  @Tag("gate")
  void watchResumesAtItsPositionAfterACrash() {
    int port = Tools.freePort();
    Path data = temp.resolve("data");
    String[] flags = {"--storage-engine", ENGINE};
    Etcdctl etcdctl = new Etcdctl(port);
    try (ServerProcess first = ServerProcess.mooring(data, port, flags);
        Running watch = etcdctl.start(List.of("watch", "--prefix", "k", "--rev", "1"))) {
      assertThat(etcdctl.run("put", "k1", "before").text()).isEqualTo("OK");
      awaitLines(watch, 3);
      first.kill9();
      try (ServerProcess second = ServerProcess.mooring(data, port, flags)) {
        assertThat(etcdctl.run("put", "k2", "after").text()).isEqualTo("OK");
        assertThat(etcdctl.run("del", "k1").text()).isEqualTo("1");
        awaitLines(watch, 9);
        assertThat(watch.lines())
            .containsExactly("PUT", "k1", "before", "PUT", "k2", "after", "DELETE", "k1", "");
        assertThat(second.isAlive()).isTrue();
      }
    }
  }

  private static void awaitLines(Running program, int count) {
    Awaitility.await().atMost(LIMIT).until(() -> program.lines().size() >= count);
  }
}
