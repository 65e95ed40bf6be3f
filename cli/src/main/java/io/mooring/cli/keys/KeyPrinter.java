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
  static void printLine(Bytes bytes, PrintStream out) {
    out.println(SafeText.of(bytes.toArray()));
  }

  /** Prints a key and its value on separate lines, as etcdctl does. */
  static void printKeyAndValue(KeyValue keyValue, PrintStream out) {
    printLine(keyValue.key(), out);
    printLine(keyValue.value(), out);
  }

  /** Prints a key and its value as JSON, or as text with {@link #printKeyAndValue}. */
  static void print(KeyValue keyValue, boolean json, PrintStream out) {
    if (json) {
      out.println(SafeText.json(json(keyValue)));
    } else {
      printKeyAndValue(keyValue, out);
    }
  }

  /**
   * Converts a key-value pair to JSON. The lease ID is a hexadecimal string, because jq would round
   * a number.
   */
  static JsonObject json(KeyValue keyValue) {
    JsonObject object =
        SafeText.put(
            SafeText.put(new JsonObject(), "key", keyValue.key()), "value", keyValue.value());
    object.put("create_revision", keyValue.createRevision());
    object.put("mod_revision", keyValue.modRevision());
    object.put("version", keyValue.version());
    return keyValue.lease() == 0 ? object : object.put("lease", Long.toHexString(keyValue.lease()));
  }
}
