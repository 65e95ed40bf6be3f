package io.mooring.fuzz;

import static io.mooring.net.http.Http2Bytes.frame;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mooring.api.testing.Covers;
import io.mooring.net.http.Http2Bytes;
import io.mooring.testing.Tools;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests whose target is no ordinary path, at every port. Random damage seldom makes them. */
class RequestTargetsTest {

  private static final List<String> TARGETS =
      List.of("", "?", "?a", "#", "*", "health", "//", "/..", "a:1", "http://", "http://a?b");

  @TempDir Path directory;

  @Test
  @Covers("X22")
  void noTargetHarmsTheMember() throws IOException {
    List<byte[]> requests = new ArrayList<>();
    for (String method : List.of("GET", "POST", "OPTIONS", "CONNECT")) {
      requests.add(http2(":method", method, ":authority", "a"));
      for (String target : TARGETS) {
        requests.add((method + " " + target + " HTTP/1.1\r\nHost: a\r\n\r\n").getBytes(US_ASCII));
        requests.add(
            http2(":method", method, ":scheme", "http", ":authority", "a", ":path", target));
      }
    }
    int metricsPort = Tools.freePort();
    try (FuzzedMember member =
        new FuzzedMember(directory, "--listen-metrics-urls=http://127.0.0.1:" + metricsPort)) {
      for (int port : List.of(member.clientPort(), member.peerPort(), metricsPort)) {
        for (byte[] request : requests) {
          FuzzedMember.exchange(port, request, 0);
        }
      }
      member.assertUnharmed();
    }
  }

  private static byte[] http2(String... fields) {
    ByteArrayOutputStream request = new ByteArrayOutputStream();
    request.writeBytes(Http2Bytes.PREFACE);
    request.writeBytes(frame(Http2Bytes.SETTINGS, 0, 0));
    int flags = Http2Bytes.END_HEADERS | Http2Bytes.END_STREAM;
    request.writeBytes(frame(Http2Bytes.HEADERS, flags, 1, Http2Bytes.fields(fields)));
    return request.toByteArray();
  }
}
