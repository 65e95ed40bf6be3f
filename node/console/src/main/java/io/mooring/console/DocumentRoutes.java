package io.mooring.console;

import io.mooring.api.error.EtcdError;
import io.mooring.machine.auth.Access.Need;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.StringReader;
import java.util.Map;
import java.util.Properties;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

/** The route with which the editor checks a document of an application's configuration. */
final class DocumentRoutes {

  /** The most that the starter's parser takes. */
  private static final int MAX_CHARS = 3 << 20;

  /** SnakeYAML keeps the text as code points, and each scalar as a string. */
  private static final long BYTES_PER_CHAR = 6;

  /** A node with its two marks, and the object that is made from it. */
  private static final long NODE_BYTES = 400;

  private DocumentRoutes() {}

  static void addTo(ApiRoutes api, Console.Parts parts) {
    api.post(
        "documents/check",
        Need.USER,
        call -> {
          boolean yaml = call.arguments().required("format").equals("yaml");
          String text = call.arguments().required("text");
          call.exchange().reserve(parsedBytes(text));
          return parts
              .readers()
              .submit(
                  parts.loop(),
                  () ->
                      JsonObject.of("problem", yaml ? yamlProblem(text) : propertiesProblem(text)),
                  EtcdError.TOO_MANY_REQUESTS);
        });
  }

  /** Estimates the heap of a parsed document from the characters that may begin or end a node. */
  private static long parsedBytes(String text) {
    long nodes = text.chars().filter(next -> "\n\r,:?[{-".indexOf(next) >= 0).count();
    return BYTES_PER_CHAR * text.length() + NODE_BYTES * nodes;
  }

  /** Returns why Spring would not read a text, or nothing. */
  private static String yamlProblem(String text) {
    LoaderOptions options = new LoaderOptions();
    options.setAllowDuplicateKeys(false);
    options.setCodePointLimit(MAX_CHARS);
    try {
      for (Object document : new Yaml(new SafeConstructor(options)).loadAll(text)) {
        if (document != null && !(document instanceof Map)) {
          return "a document must consist of names with values, as in \"name: value\"";
        }
      }
      return "";
    } catch (MarkedYAMLException e) {
      return (e.getProblemMark() == null ? "" : "line " + (e.getProblemMark().getLine() + 1) + ": ")
          + e.getProblem();
    } catch (YAMLException | IllegalArgumentException | ClassCastException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private static String propertiesProblem(String text) {
    try {
      new Properties().load(new StringReader(text));
      return "";
    } catch (IOException | IllegalArgumentException e) {
      return "a backslash and u must be followed by four hexadecimal digits";
    }
  }
}
