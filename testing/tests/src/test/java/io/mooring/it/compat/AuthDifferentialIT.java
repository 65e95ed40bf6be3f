package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.mooring.api.authpb.UserAddOptions;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserAddResponse;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RandomCalls;
import io.mooring.testing.RandomCalls.Call;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends the same random calls of several users to real etcd and to Mooring: changes of users, roles
 * and permissions, logins, and all kinds of reads and writes with good, outdated, wrong and missing
 * tokens. All codes, texts and fields of the answers must be equal, except ids, terms and tokens.
 *
 * <p>Debian's etcd is too old for this, so by default a {@link RecordedAnswers record} of the fixed
 * seed stands in for etcd 3.7. With {@code -Ddifferential.live=true} the etcd on the path answers;
 * then {@code -Ddifferential.calls=…} sets the number of calls, {@code -Ddifferential.seed=…}
 * repeats a run, and {@code -Dgolden.rewrite=true} writes the record.
 */
@Tag("gate")
class AuthDifferentialIT {

  private static final int CALLS = Integer.getInteger("differential.calls", 700);
  private static final boolean LIVE = Boolean.getBoolean("differential.live");
  private static final long RECORDED_SEED = 1;
  private static final String GARBAGE = "not-a-token";

  @TempDir Path temp;

  private final RecordedAnswers record = new RecordedAnswers("auth-answers.txt");
  private final Deque<String> recent = new ArrayDeque<>();

  /** The tokens of one login, at etcd and at Mooring. */
  private record Login(String user, @Nullable String theirs, @Nullable String ours) {}

  static java.util.stream.Stream<String> engines() {
    return TestNode.engines();
  }

  @ParameterizedTest
  @MethodSource("engines")
  @Covers({"B52", "B54", "B55", "B56", "B57", "B58", "X3", "X5", "X6"})
  void answersLikeEtcd(String engine) {
    long seed = LIVE ? Seed.of("differential.seed") : RECORDED_SEED;
    String about = "engine " + engine + ", -Ddifferential.seed=" + seed;
    try (TestNode mooring = TestNode.start(temp.resolve("mooring"), engine, "--bcrypt-cost=4");
        RawClient ours = new RawClient(mooring.clientPort())) {
      if (LIVE) {
        runBesideEtcd(about, seed, ours);
      } else {
        run(about, seed, null, ours);
        record.assertAllWereGiven();
      }
    }
  }

  private void runBesideEtcd(String about, long seed, RawClient ours) {
    try (ServerProcess etcd = ServerProcess.etcd(temp.resolve("etcd"), "--bcrypt-cost=4");
        RawClient theirs = new RawClient(etcd.clientPort())) {
      RecordedAnswers.assertIsTheOracle(theirs);
      run(about, seed, theirs, ours);
    }
    if (Boolean.getBoolean("golden.rewrite") && seed == RECORDED_SEED) {
      record.write();
    }
  }

  /** Sends all calls. Without a client of etcd, the record has the expected answers. */
  private void run(String about, long seed, @Nullable RawClient theirs, RawClient ours) {
    Random random = new Random(seed);
    RandomCalls data = new RandomCalls(seed + 1);
    RandomAuthCalls auth = new RandomAuthCalls(seed + 2, data);
    List<Login> logins = new ArrayList<>();
    logins.add(new Login("nobody", null, null));
    logins.add(new Login("garbage", GARBAGE, GARBAGE));
    for (Call call : firstCalls()) {
      send(about, call, logins.get(0), theirs, ours);
    }
    int succeeded = 0;
    for (int i = 0; i < CALLS; i++) {
      int dice = random.nextInt(100);
      if (dice < 12) {
        String user = auth.user();
        Call login = auth.login(user);
        Reply<Message>[] replies = send(about, login, logins.get(0), theirs, ours);
        if (replies[0].ok()) {
          logins.add(new Login(user, token(replies[0]), token(replies[1])));
        }
        continue;
      }
      Call call = dice < 40 ? auth.next() : data.next();
      if (hasEmptyRange(call.request())) {
        continue;
      }
      // Mostly the newest logins; older ones have often ended with their user or password.
      int back = (int) Math.abs(random.nextGaussian() * 3);
      Login login =
          random.nextInt(12) == 0
              ? logins.get(random.nextInt(2))
              : logins.get(Math.max(0, logins.size() - 1 - back));
      Reply<Message>[] replies = send(about, call, login, theirs, ours);
      succeeded += replies[0].ok() ? 1 : 0;
    }
    assertThat(succeeded).as("successful calls, " + about).isGreaterThan(CALLS / 10);
  }

  /**
   * Whether a request has a range whose end is not above its start. Whether etcd permits such a
   * range depends on the order in which permissions were granted.
   */
  private static boolean hasEmptyRange(Message request) {
    FieldDescriptor end = request.getDescriptorForType().findFieldByName("range_end");
    if (end != null) {
      ByteString to = (ByteString) request.getField(end);
      FieldDescriptor key = request.getDescriptorForType().findFieldByName("key");
      boolean open = to.isEmpty() || (to.size() == 1 && to.byteAt(0) == 0);
      ByteString from = (ByteString) request.getField(key);
      if (!open && ByteString.unsignedLexicographicalComparator().compare(from, to) >= 0) {
        return true;
      }
    }
    for (Object field : request.getAllFields().values()) {
      List<?> values = field instanceof List<?> many ? many : List.of(field);
      for (Object value : values) {
        if (value instanceof Message part && hasEmptyRange(part)) {
          return true;
        }
      }
    }
    return false;
  }

  private static List<Call> firstCalls() {
    return List.of(
        new Call(
            "etcdserverpb.Auth/UserAdd",
            AuthUserAddRequest.newBuilder()
                .setName("root")
                .setPassword("one")
                .setOptions(UserAddOptions.getDefaultInstance())
                .build(),
            AuthUserAddResponse.getDefaultInstance()),
        new Call(
            "etcdserverpb.Auth/UserGrantRole",
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build(),
            AuthUserGrantRoleResponse.getDefaultInstance()),
        RandomAuthCalls.enable());
  }

  @SuppressWarnings("unchecked")
  private Reply<Message>[] send(
      String about, Call call, Login login, @Nullable RawClient theirs, RawClient ours) {
    recent.add(
        login.user()
            + ": "
            + call.path()
            + " "
            + TextFormat.printer().emittingSingleLine(true).printToString(call.request()));
    if (recent.size() > Integer.getInteger("differential.history", 40)) {
      recent.remove();
    }
    Reply<Message> actual = ours.as(login.ours()).call(call.path(), call.request(), call.reply());
    if (theirs == null) {
      record.assertNext(call, actual, () -> about + history() + "answered: " + actual);
      return (Reply<Message>[]) new Reply<?>[] {actual, actual};
    }
    Reply<Message> expected =
        theirs.as(login.theirs()).call(call.path(), call.request(), call.reply());
    compare(about, call, expected, actual);
    record.add(call, actual);
    return (Reply<Message>[]) new Reply<?>[] {expected, actual};
  }

  private void compare(String about, Call call, Reply<Message> theirs, Reply<Message> ours) {
    if (!AcceptedDifferences.sameRefusal(call.request(), theirs.status(), ours.status())) {
      assertThat(ours.status().getCode() + " " + ours.status().getDescription())
          .as(() -> about + history())
          .isEqualTo(theirs.status().getCode() + " " + theirs.status().getDescription());
    }
    if (theirs.ok() && !(theirs.value() instanceof AuthenticateResponse)) {
      Message expected = AcceptedDifferences.asOf37(call.request(), theirs.value());
      assertThat(DifferentialIT.text(ours.value()))
          .as(() -> about + history())
          .isEqualTo(DifferentialIT.text(expected));
    }
  }

  private static String token(Reply<Message> login) {
    return ((AuthenticateResponse) login.value()).getToken();
  }

  private String history() {
    return "\nlast calls:\n" + String.join("\n", recent) + "\n";
  }
}
