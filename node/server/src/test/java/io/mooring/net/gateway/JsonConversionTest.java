package io.mooring.net.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import io.mooring.base.Check;
import io.mooring.base.WireBuffer;
import io.mooring.fuzz.Allocation;
import io.mooring.net.gateway.GatewayRoutes.Route;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The conversion in both directions, compared with protobuf's own {@link JsonFormat}. */
class JsonConversionTest {

  private static final int ROUNDS = Integer.getInteger("json.rounds", Volume.of(2, 10));

  private final long seed = Seed.of("json.seed");
  private final Random random = new Random(seed);
  private final RandomMessages messages = new RandomMessages(random);

  @Test
  void repliesAreThoseOfProtobufsOwnJson() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      for (Route route : GatewayRoutes.byPath().values()) {
        // Requests have kinds of fields that no reply has today.
        for (MessageType type : new MessageType[] {route.reply(), route.request()}) {
          DynamicMessage message = messages.next(type.descriptor());
          String expected =
              JsonFormat.printer()
                  .preservingProtoFieldNames()
                  .omittingInsignificantWhitespace()
                  .print(message);
          assertThat(new JsonObject(encode(type, message)))
              .as("seed %d, %s", seed, message)
              .isEqualTo(new JsonObject(expected));
        }
      }
    }
  }

  /** Converts a message that is encoded in several parts, and in pieces of any size. */
  private String encode(MessageType type, DynamicMessage message) {
    byte[] bytes = message.toByteArray();
    int cut = random.nextInt(bytes.length + 1);
    WireBuffer encoded = new WireBuffer(cut);
    encoded.writeBytes(bytes, 0, cut);
    WireBuffer rest = new WireBuffer(bytes.length - cut);
    rest.writeBytes(bytes, cut, bytes.length - cut);
    encoded.transferFrom(rest);
    JsonEncoder encoder = new JsonEncoder();
    encoder.begin(type, encoded, new byte[0]);
    Buffer text = Buffer.buffer();
    boolean complete = false;
    while (!complete) {
      complete = encoder.encode(1 + random.nextInt(100_000));
      text.appendBuffer(encoder.take());
    }
    return text.toString();
  }

  @Test
  void requestsAreReadLikeProtobufsOwnJson() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      for (Route route : GatewayRoutes.byPath().values()) {
        DynamicMessage message = messages.next(route.request().descriptor());
        JsonFormat.Printer printer = JsonFormat.printer();
        String json =
            (random.nextBoolean() ? printer : printer.preservingProtoFieldNames()).print(message);
        assertThat(decode(route.request(), json)).as("seed %d, %s", seed, json).isEqualTo(message);
      }
    }
  }

  private static DynamicMessage decode(MessageType type, String json)
      throws InvalidProtocolBufferException {
    JsonSplitter splitter = new JsonSplitter(Integer.MAX_VALUE);
    splitter.add(Buffer.buffer(json));
    ByteBuffer object = Check.present(splitter.next(), "an incomplete object");
    return DynamicMessage.parseFrom(type.descriptor(), JsonDecoder.decode(type, object));
  }

  /** Whatever arrives is a message or a refusal. */
  @Test
  void damagedRequestsAreRefused() throws Exception {
    MessageType txn = request("/v3/kv/txn");
    int refused = 0;
    for (int round = 0; round < 50 * ROUNDS; round++) {
      byte[] json = JsonFormat.printer().print(messages.next(txn.descriptor())).getBytes(UTF_8);
      for (int damage = random.nextInt(4); damage >= 0; damage--) {
        json[random.nextInt(json.length)] =
            random.nextBoolean()
                ? (byte) random.nextInt()
                : "{}[]\",:\\01e-.tfn".getBytes(UTF_8)[random.nextInt(16)];
      }
      JsonSplitter splitter = new JsonSplitter(Integer.MAX_VALUE);
      splitter.add(Buffer.buffer(json));
      try {
        ByteBuffer object = splitter.next();
        if (object != null) {
          JsonDecoder.decode(txn, object);
        }
      } catch (EtcdException refusal) {
        refused++;
      } catch (RuntimeException defect) {
        throw new AssertionError("seed " + seed + ", " + new String(json, UTF_8), defect);
      }
    }
    assertThat(refused).isPositive();
  }

  private static MessageType request(String path) {
    return Check.present(GatewayRoutes.find(path), "no such path").request();
  }

  private static PutRequest put(String json) throws InvalidProtocolBufferException {
    return PutRequest.parseFrom(decode(request("/v3/kv/put"), json).toByteString());
  }

  @Test
  void bytesMayBeInAnyFormOfBase64() throws Exception {
    byte[] key = {(byte) 0xfb, (byte) 0xef, (byte) 0xff, 1};
    for (String text :
        new String[] {
          "++//AQ==", "++//AQ", "--__AQ==", "--__AQ", "\\u002b+//AQ", "++//\\r\\nAQ==\\n"
        }) {
      assertThat(put("{\"key\":\"" + text + "\"}").getKey().toByteArray()).as(text).isEqualTo(key);
    }
  }

  @Test
  void numbersMayBeStringsAndHaveExponents() throws Exception {
    for (String text :
        new String[] {"1500", "\"1500\"", "1.5e3", "\"15E+2\"", "1500.0", "15000e-1"}) {
      assertThat(put("{\"lease\":" + text + "}").getLease()).as(text).isEqualTo(1500);
    }
    assertThat(put("{\"lease\":\"-9223372036854775808\"}").getLease()).isEqualTo(Long.MIN_VALUE);
    assertThat(put("{\"lease\":-0}").getLease()).isZero();
  }

  @Test
  void unknownFieldsAndEnumNamesAndNullsAreIgnored() throws Exception {
    String json =
        "{\"new\":{\"a\":[{}]},\"new\":1,\"key\":\"YQ==\",\"limit\":null,\"sort_order\":\"RANDOM\","
            + "\"sort_target\":\"MOD\",\"sortOrder\":null}";
    MessageType range = request("/v3/kv/range");
    String once = json.replace(",\"sortOrder\":null", "");
    assertThat(RangeRequest.parseFrom(decode(range, once).toByteString()))
        .isEqualTo(
            RangeRequest.newBuilder()
                .setKey(com.google.protobuf.ByteString.copyFromUtf8("a"))
                .setSortTarget(RangeRequest.SortTarget.MOD)
                .build());
    assertThat(refusal(range, json)).contains("/sortOrder is specified more than once");
  }

  /** A compare with version 0 asks whether a key is absent, so the zero must arrive. */
  @Test
  void zeroInAUnionIsAValue() throws Exception {
    String json = "{\"compare\":[{\"target\":\"VERSION\",\"version\":\"0\"}]}";
    TxnRequest txn = TxnRequest.parseFrom(decode(request("/v3/kv/txn"), json).toByteString());
    assertThat(txn.getCompare(0).getTargetUnionCase()).isEqualTo(Compare.TargetUnionCase.VERSION);
  }

  private static String refusal(MessageType type, String json) {
    return catchThrowableOfType(EtcdException.class, () -> decode(type, json)).error().text();
  }

  @ParameterizedTest
  @Covers("B42")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{\"key\":\"a$==\"} | /key must be a base64 string",
        "{\"key\":\"YQ=\"} | /key must be a base64 string",
        "{\"key\":1} | /key must be a base64 string",
        "{\"lease\":\"9223372036854775808\"} | /lease must be a whole number from -92",
        "{\"lease\":-9223372036854775809} | /lease must be a whole number",
        "{\"lease\":1.5} | /lease must be a whole number",
        "{\"lease\":1e99999999} | /lease must be a whole number",
        "{\"lease\":1e-99999999} | /lease must be a whole number",
        "{\"lease\":\" 1\"} | /lease must be a whole number",
        "{\"lease\":\"\"} | /lease must be a whole number",
        "{\"lease\":true} | /lease must be a whole number",
        "{\"lease\":[1]} | /lease must be a whole number",
        "{\"prev_kv\":\"true\"} | /prev_kv must be true or false",
        "{\"key\":\"YQ==\",\"key\":\"YQ==\"} | /key is specified more than once",
        "{\"prev_kv\":true,\"prevKv\":true} | /prevKv is specified more than once",
        "{\"key\" \"YQ==\"} | missing colon",
        "{\"key\":\"YQ==\",} | a key in double quotes",
        "{key:\"YQ==\"} | a key in double quotes",
        "{'key':\"YQ==\"} | a key in double quotes",
        "{\"key\":NaN} | invalid number",
        "{\"lease\":01} | invalid number",
        "{\"key\":\"YQ==\"] | closing bracket",
        "{/* */} | comment",
        "[] | must be a JSON object",
        "null | must be a JSON object",
      })
  void invalidJsonIsRefusedWithTheField(String json, String part) {
    assertThat(refusal(request("/v3/kv/put"), json)).startsWith("invalid request: ").contains(part);
  }

  @Test
  @Covers("B42")
  void refusalsNameFieldsInsideOthers() {
    MessageType txn = request("/v3/kv/txn");
    assertThat(refusal(txn, "{\"compare\":[{},{\"result\":[]}]}"))
        .isEqualTo(
            "invalid request: /compare/1/result must be one of [EQUAL, GREATER, LESS, NOT_EQUAL]");
    assertThat(refusal(txn, "{\"success\":{}}")).endsWith("/success must be a list");
    assertThat(refusal(txn, "{\"success\":[null]}")).endsWith("/success/0 must be an object");
    assertThat(refusal(txn, "{\"success\":[{\"request_put\":{},\"request_range\":{}}]}"))
        .endsWith("/success/0/request_range cannot be combined with another field of request");
    assertThat(refusal(request("/v3/auth/user/add"), "{\"name\":\"\\ud800\"}"))
        .endsWith("/name must be a string of valid Unicode");
  }

  @Test
  void findsObjectsInPiecesOfAnySize() {
    String text = " {\"a\":\"}\\\"{\"}\n\t{}{\"b\":[{},[]],\"c\":\"\\\\\"} ";
    for (int pieceBytes = 1; pieceBytes < text.length(); pieceBytes++) {
      JsonSplitter splitter = new JsonSplitter(100);
      StringBuilder found = new StringBuilder();
      for (int at = 0; at < text.length(); at += pieceBytes) {
        splitter.add(Buffer.buffer(text.substring(at, Math.min(text.length(), at + pieceBytes))));
        ByteBuffer object = splitter.next();
        while (object != null) {
          found.append(UTF_8.decode(object)).append('|');
          object = splitter.next();
        }
      }
      assertThat(found.toString())
          .isEqualTo("{\"a\":\"}\\\"{\"}|{}|{\"b\":[{},[]],\"c\":\"\\\\\"}|");
      assertThat(splitter.hasPartialObject()).isFalse();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /v3/kv/txn | {"success":[%s{}]} | {},
          /v3/kv/txn | {"success":[%s{}]} | {"request_txn":{"compare":[{}]}},
          /v3/kv/put | {%s"a":0} | "#":[{}],
          /v3/kv/put | {"key":"%s"} | AAAA
          /v3/kv/put | {"a":%s} | [
          /v3/watch | {"create_request":{"filters":[%s0]}} | -1,
          """)
  void allocationIsInProportionToTheText(String path, String form, String part) {
    byte[] json = form.formatted(Allocation.repeat(part)).getBytes(UTF_8);
    Allocation.assertAtMost(
        40L * json.length, part, () -> JsonDecoder.decode(request(path), ByteBuffer.wrap(json)));
  }

  @Test
  void aPasswordWithoutQuotesIsNotRepeated() {
    assertThat(refusal(request("/v3/auth/authenticate"), "{\"password\":Sesame}"))
        .contains("unquoted text")
        .doesNotContain("Sesame");
  }
}
