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

  private DocumentRoutes() {}

  static void addTo(ApiRoutes api, Console.Parts parts) {
    api.post(
        "documents/check",
        Need.USER,
        call -> {
          boolean yaml = call.arguments().required("format").equals("yaml");
          String text = call.arguments().required("text");
          return parts
              .readers()
              .submit(
                  parts.loop(),
                  () ->
                      JsonObject.of("problem", yaml ? yamlProblem(text) : propertiesProblem(text)),
                  EtcdError.TOO_MANY_REQUESTS);
        });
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
