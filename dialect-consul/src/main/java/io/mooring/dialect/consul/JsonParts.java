package io.mooring.dialect.consul;

import io.mooring.registry.web.HttpReply;
import java.util.ArrayList;
import java.util.List;

/**
 * Puts a reply together from encoded parts, without copying them. A part has any number of elements
 * or fields with commas between them, and may be empty.
 */
final class JsonParts {

  private static final byte[] COMMA = {','};
  private static final byte[] OPEN_ARRAY = {'['};
  private static final byte[] CLOSE_ARRAY = {']'};
  private static final byte[] OPEN_OBJECT = {'{'};
  private static final byte[] CLOSE_OBJECT = {'}'};

  private JsonParts() {}

  static HttpReply array(List<byte[]> parts) {
    return join(OPEN_ARRAY, parts, CLOSE_ARRAY);
  }

  static HttpReply object(List<byte[]> parts) {
    return join(OPEN_OBJECT, parts, CLOSE_OBJECT);
  }

  private static HttpReply join(byte[] open, List<byte[]> parts, byte[] close) {
    List<byte[]> body = new ArrayList<>(List.of(open));
    for (byte[] part : parts) {
      if (part.length > 0) {
        if (body.size() > 1) {
          body.add(COMMA);
        }
        body.add(part);
      }
    }
    body.add(close);
    return HttpReply.of(200, HttpReply.JSON, body);
  }
}
