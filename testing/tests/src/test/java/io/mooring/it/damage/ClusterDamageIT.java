package io.mooring.it.damage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.MoveLeaderRequest;
import io.mooring.api.etcdserverpb.MoveLeaderResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.os.FileOps;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.testing.FileDamage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Seeded damage to one of three members, one on each engine: to its store or its log, while it runs
 * or is stopped, as leader or follower. A restart after each damage stands in for the daily
 * verification. A long run: {@code -Ddamage.trials=1000 -Dseeds=new}.
 *
 * <p>A corrupt member's responses are not checked until it restarts.
 */
@Tag("gate")
@Tag("full")
@EnabledOnOs(value = OS.LINUX, disabledReason = "it cuts and deletes open files")
class ClusterDamageIT {

  private static final int KEYS = 2_000;
  private static final int MAX_RESTARTS = 3;

  private final long seed = Seed.of("damage.seed");
  private final SplittableRandom random = new SplittableRandom(seed);
  private final Map<String, String> acknowledged = new TreeMap<>();
  private final Map<String, Integer> outcomes = new TreeMap<>();

  @TempDir Path temp;
  private List<SupervisedMember> members;
  private SupervisedMember victim;
  private String trial = "the start";

  @AfterEach
  void stop() {
    members.forEach(SupervisedMember::stop);
    members.forEach(member -> member.client.close());
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  @Covers({"F18", "P24", "P25", "B85"})
  void noHealthyMemberStopsNoWriteIsLostAndAllAgreeInTheEnd(TestReporter reporter)
      throws IOException {
    members = TestNode.engines().map(engine -> new SupervisedMember(engine, temp)).toList();
    members.forEach(member -> member.found(members));
    write(40);
    for (int number = 0;
        number < Integer.getInteger("damage.trials", Volume.of(10, 24));
        number++) {
      runTrial(number);
    }
    reporter.publishEntry("outcomes", outcomes.toString());
    assertThat(outcomes).containsKeys("store repaired", "log repaired");
  }

  private void runTrial(int number) throws IOException {
    victim = members.get(number % members.size());
    boolean ofLog = random.nextInt(4) == 0;
    boolean running = random.nextBoolean();
    boolean leads = random.nextBoolean();
    FileDamage.Kind kind =
        FileDamage.Kind.values()[random.nextInt(FileDamage.Kind.values().length)];
    trial =
        "-Ddamage.seed=%s, trial %s: %s, running %s, leads %s"
            .formatted(seed, number, victim.engine, running, leads);
    Path repaired = victim.dataDir.resolve("member/REPAIRED");
    Files.deleteIfExists(repaired); // as if a day had passed

    victim.stop();
    Path files =
        ofLog ? victim.dataDir.resolve("member/log") : new EngineGenerations(victim.dataDir).live();
    Path older = temp.resolve("older");
    FileDamage.copy(files, older);
    if (running && !ofLog && mayCrash(victim.engine, kind)) {
      victim.startAsProcess();
    } else {
      victim.start();
    }
    makeLeader(leads ? victim : healthy());
    write(3);
    await("the victim's keys", () -> content(victim) != null);
    if (!running) {
      victim.stop();
    }
    trial += ", " + inflict(new FileDamage(files, older, random.nextLong()), kind);
    FileOps.deleteTree(older);

    write(3);
    if (running) {
      content(victim); // meets the damage, and may serve it
      victim.stop();
    }
    victim.start();
    awaitAgreement();
    outcomes.merge(
        (ofLog ? "log" : "store") + (Files.exists(repaired) ? " repaired" : " unharmed"),
        1,
        Integer::sum);
    victim.exits.clear();
  }

  /** Both native engines map their files, and LMDB also trusts its pages. */
  private static boolean mayCrash(String engine, FileDamage.Kind kind) {
    return switch (engine) {
      case "lmdb" -> kind != FileDamage.Kind.MISSING_FILE;
      case "rocksdb" -> kind == FileDamage.Kind.CUT_FILE;
      default -> false;
    };
  }

  /** A running engine may delete a file just as it is chosen. */
  private static String inflict(FileDamage damage, FileDamage.Kind kind) throws IOException {
    try {
      return damage.inflict(kind);
    } catch (UncheckedIOException | NoSuchFileException deleted) {
      return damage.inflict(kind);
    }
  }

  /** Writes through a healthy member, and sometimes compacts. */
  private void write(int transactions) {
    long revision = 0;
    for (int i = 0; i < transactions; i++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int number : random.ints(0, KEYS).distinct().limit(50).toArray()) {
        String key = "/jobs/" + number;
        if (random.nextInt(10) == 0) {
          txn.addSuccessBuilder()
              .getRequestDeleteRangeBuilder()
              .setKey(ByteString.copyFromUtf8(key));
          acknowledged.remove(key);
        } else {
          String value = Long.toHexString(random.nextLong()).repeat(4);
          txn.addSuccessBuilder()
              .getRequestPutBuilder()
              .setKey(ByteString.copyFromUtf8(key))
              .setValue(ByteString.copyFromUtf8(value));
          acknowledged.put(key, value);
        }
      }
      revision =
          call(healthy(), "KV/Txn", txn.build(), TxnResponse.getDefaultInstance())
              .getHeader()
              .getRevision();
    }
    if (random.nextInt(8) == 0) {
      healthy()
          .client
          .call(
              "etcdserverpb.KV/Compact",
              CompactionRequest.newBuilder().setRevision(revision - 1).build(),
              CompactionResponse.getDefaultInstance());
    }
  }

  /** A wrong state that verifies is found at the next checkpoint, so writes go on meanwhile. */
  private void awaitAgreement() {
    await(
        "agreement",
        () -> {
          if (content(victim) == null) {
            return false;
          }
          List<RangeResponse> contents = members.stream().map(ClusterDamageIT::content).toList();
          if (contents.contains(null)) {
            return false;
          }
          if (contents.stream().map(RangeResponse::getKvsList).distinct().count() > 1) {
            write(20);
            return false;
          }
          Map<String, String> found = new TreeMap<>();
          contents
              .get(0)
              .getKvsList()
              .forEach(kv -> found.put(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8()));
          assertThat(found).as(trial).isEqualTo(acknowledged);
          return members.stream().map(this::historyHash).distinct().count() == 1;
        });
  }

  private int historyHash(SupervisedMember member) {
    return call(
            member,
            "Maintenance/HashKV",
            HashKVRequest.getDefaultInstance(),
            HashKVResponse.getDefaultInstance())
        .getHash();
  }

  /** All keys by a linearizable read; null without an answer. */
  private static RangeResponse content(SupervisedMember member) {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    RangeRequest all = RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build();
    return member
        .client
        .call("etcdserverpb.KV/Range", all, RangeResponse.getDefaultInstance())
        .message();
  }

  private void makeLeader(SupervisedMember member) {
    long id =
        call(
                member,
                "Maintenance/Status",
                StatusRequest.getDefaultInstance(),
                StatusResponse.getDefaultInstance())
            .getHeader()
            .getMemberId();
    MoveLeaderRequest move = MoveLeaderRequest.newBuilder().setTargetID(id).build();
    await(
        "a hand-over",
        () ->
            members.stream()
                .anyMatch(it ->
                    it.client
                        .call(
                            "etcdserverpb.Maintenance/MoveLeader",
                            move,
                            MoveLeaderResponse.getDefaultInstance())
                        .ok()));
  }

  private SupervisedMember healthy() {
    return members.get((members.indexOf(victim) + 1) % members.size());
  }

  private <R extends Message> R call(
      SupervisedMember member, String method, Message request, R type) {
    List<R> replies = new ArrayList<>();
    await(
        method,
        () -> {
          RawClient.Reply<R> reply = member.client.call("etcdserverpb." + method, request, type);
          return reply.ok() && replies.add(reply.value());
        });
    return replies.get(0);
  }

  /** Waits, and supervises the members meanwhile. */
  private void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what + " in " + trial)
        .atMost(Duration.ofSeconds(90))
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(80))
        .until(() -> {
          for (SupervisedMember member : members) {
            member.supervise();
            assertThat(member.exits)
                .as("exits of %s in %s", member.engine, trial)
                .hasSizeLessThanOrEqualTo(member == victim ? MAX_RESTARTS : 0);
          }
          return condition.call();
        });
  }
}
