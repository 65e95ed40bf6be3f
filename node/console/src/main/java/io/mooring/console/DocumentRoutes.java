package io.mooring.console;

import io.mooring.api.error.EtcdError;
import io.mooring.machine.auth.Access.Privilege;
import io.vertx.core.json.JsonObject;

/** The route that the editor calls to validate an application's configuration document. */
final class DocumentRoutes {

  /** SnakeYAML stores the text as code points, and each scalar again as a string. */
  private static final long BYTES_PER_CHAR = 6;

  /** The heap size of a node, its start and end marks, and the object constructed from it. */
  private static final long NODE_BYTES = 400;

  private DocumentRoutes() {}

  static void addTo(ApiRoutes api, Console.Dependencies dependencies) {
    api.post(
        "documents/check",
        Privilege.USER,
        call -> {
          boolean yaml = call.arguments().required("format").equals("yaml");
          String text = call.arguments().required("text");
          call.exchange().reserve(estimateParsedBytes(text));
          return dependencies
              .readers()
              .submit(
                  dependencies.loop(),
                  () ->
                      JsonObject.of(
                          "problem",
                          yaml
                              ? DocumentValidator.yamlError(text, /* forSpring= */ true)
                              : DocumentValidator.propertiesError(text)),
                  EtcdError.TOO_MANY_REQUESTS);
        });
  }

  /**
   * Estimates the heap size of the parsed document by counting the characters that can start or end
   * a node.
   */
  private static long estimateParsedBytes(String text) {
    long nodes = text.chars().filter(next -> "\n\r,:?[{-".indexOf(next) >= 0).count();
    return BYTES_PER_CHAR * text.length() + NODE_BYTES * nodes;
  }
}
