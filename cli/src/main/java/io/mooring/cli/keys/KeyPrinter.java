package io.mooring.cli.keys;

import io.mooring.cli.command.SafeText;
import io.mooring.client.Bytes;
import io.mooring.client.KeyValue;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;

/** Prints keys and values as text or JSON. */
final class KeyPrinter {

  private KeyPrinter() {}

  /** Prints a key or a value as one line that is safe for a terminal. */
  static void line(Bytes bytes, PrintStream out) {
    out.println(SafeText.of(bytes.toArray()));
  }

  /** Prints a key and its value on separate lines, as etcdctl does. */
  static void lines(KeyValue found, PrintStream out) {
    line(found.key(), out);
    line(found.value(), out);
  }

  /** Prints a key and its value as JSON, or as {@link #lines}. */
  static void print(KeyValue found, boolean json, PrintStream out) {
    if (json) {
      out.println(SafeText.json(json(found)));
    } else {
      lines(found, out);
    }
  }

  /**
   * Converts a key-value pair to JSON. The lease ID is a hexadecimal string, because jq would round
   * a number.
   */
  static JsonObject json(KeyValue found) {
    JsonObject object =
        SafeText.put(SafeText.put(new JsonObject(), "key", found.key()), "value", found.value());
    object.put("create_revision", found.createRevision());
    object.put("mod_revision", found.modRevision());
    object.put("version", found.version());
    return found.lease() == 0 ? object : object.put("lease", Long.toHexString(found.lease()));
  }
}
