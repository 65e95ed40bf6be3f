package io.mooring.loadclient;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class Http1ResponseParserTest {

  @Test
  void repliesEndWhereTheyDoHoweverTheBytesArrive() throws IOException {
    byte[] stream =
        ("HTTP/1.1 200 \r\nContent-Length: 3\r\n\r\n\r\n\n"
                + "HTTP/1.1 204 No Content\r\n\r\n"
                + "HTTP/1.1 201 \r\ntransfer-encoding: chunked\r\n\r\n"
                + "A\r\n0\r\n\r\n56789\r\n1\r\nx\r\n0\r\n\r\n"
                + "HTTP/1.1 503 \r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
            .getBytes(UTF_8);
    for (int step = 1; step <= stream.length; step++) {
      Http1ResponseParser replies = new Http1ResponseParser();
      List<String> seen = new ArrayList<>();
      for (int at = 0; at < stream.length; at += step) {
        ByteBuffer part = ByteBuffer.wrap(stream, at, Math.min(step, stream.length - at));
        while (replies.read(part)) {
          seen.add(replies.status() + " " + replies.closing());
        }
      }
      assertThat(seen).containsExactly("200 false", "204 false", "201 false", "503 true");
    }
  }

  @Test
  void anotherProtocolIsAnError() {
    assertThatThrownBy(
            () -> new Http1ResponseParser().read(ByteBuffer.wrap("SSH-2\n".getBytes(UTF_8))))
        .hasMessageContaining("not valid HTTP/1.1");
  }
}
