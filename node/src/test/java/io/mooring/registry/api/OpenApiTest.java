package io.mooring.registry.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.registry.api.CatalogueRoutes.Route;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.CatalogueClient.Lines;
import io.mooring.testing.TestNode;
import io.vertx.core.Vertx;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.OutputFormat;
import io.vertx.json.schema.OutputUnit;
import io.vertx.json.schema.Validator;
import io.vertx.openapi.contract.OpenAPIContract;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** {@code docs/openapi.yml} is valid, has exactly the API's routes, and fits a member's answers. */
@Tag("gate")
class OpenApiTest {

  private static final String PREFIX = "/catalogue/v1/";
  private static final String JSON = "application/json";
  private static final String JSON_LINES = "application/x-ndjson";

  private final JsonObject document = read();
  private final Set<String> succeeded = new HashSet<>();
  private CatalogueClient api;

  private static JsonObject read() {
    try {
      Map<String, Object> yaml = new Yaml().load(Files.readString(Path.of("../docs/openapi.yml")));
      return new JsonObject(Json.encode(yaml));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void theDocumentIsValidOpenApi() {
    Vertx vertx = Vertx.vertx();
    try {
      assertThat(contract(vertx, document).operations()).hasSameSizeAs(Route.values());
      document.getJsonObject("info").remove("title");
      assertThatThrownBy(() -> contract(vertx, document)).hasMessageContaining("OpenAPI");
    } finally {
      vertx.close().await();
    }
  }

  /** OpenAPI allows any media type, but this library refuses those that it could not serve. */
  private static OpenAPIContract contract(Vertx vertx, JsonObject document) {
    String text = document.encode().replace(JSON_LINES, JSON);
    return OpenAPIContract.from(vertx, new JsonObject(text)).await();
  }

  @Test
  void itHasExactlyTheRoutesAndTheirArguments() {
    Map<String, Set<String>> served = new HashMap<>();
    for (Route route : Route.values()) {
      Set<String> arguments = new HashSet<>(route.arguments);
      arguments.remove(""); // stands for no arguments
      served.put(route.method + " " + route.path, arguments);
    }
    Map<String, Set<String>> described = new HashMap<>();
    operations().forEach((line, operation) -> described.put(line, argumentsOf(operation)));

    assertThat(described).containsExactlyInAnyOrderEntriesOf(served);
    assertThat(fieldsOf(JsonObject.of("$ref", "#/components/schemas/CheckDefinition")))
        .hasSameElementsAs(RegistrationHandlers.CHECK_FIELDS);
  }

  @Test
  void theAnswersOfAMemberFitTheirSchemas(@TempDir Path directory) throws IOException {
    forbidUndescribedFields(document);
    try (TestNode node = TestNode.start(directory, "memory", "--catalogue-prefixes=go-zero=/rpc")) {
      api = new CatalogueClient(node.clientPort());
      try (Lines stream = api.watch("service=pay")) {
        changeInstances();
        readLists();
        call(200, "DELETE controls?service=cart&id=b", "");
        call(200, "POST undrain", "{'service':'pay','id':'a'}");
        call(200, "POST deregister", "{'service':'pay','id':'a'}");
        readStreamUntil("left", stream);
      }
      try (Lines stream = api.watch("cluster=1f")) {
        readStreamUntil("reset", stream);
      }
      call(200, "GET problems", "");
      call(400, "GET services?limit=0", "");
      call(404, "POST drain", "{'service':'pay','id':'absent'}");
    }
    assertThat(succeeded).hasSameElementsAs(operations().keySet());
  }

  private void changeInstances() throws IOException {
    api.rpc("lease/grant", "{'ID':255,'TTL':600}");
    api.register("cart", "b", "east", 255);
    api.put("/microservices/cart/junk", "junk", 0);
    call(
        200,
        "POST register",
        """
        {'service':'pay','id':'a','endpoints':['http://10.0.0.7:80'],'version':'1','weight':5,
         'metadata':{'zone':'east'},'checks':[{'ttl':'1h','removeAfter':'2h'}]}\
        """);
    call(200, "POST renew", "{'service':'pay','id':'a','status':'warning','reason':'slow'}");
    call(200, "POST weight", "{'service':'pay','id':'a','weight':7}");
    call(200, "POST drain", "{'service':'pay','id':'a','reason':'bad disk','by':'ana'}");
    call(200, "POST drain", "{'service':'cart','id':'b'}");
  }

  private void readLists() throws IOException {
    for (String list :
        List.of(
            "namespaces",
            "services",
            "instances",
            "problems",
            "changes",
            "controls",
            "skipped",
            "prefixes")) {
      JsonObject answer = (JsonObject) call(200, "GET " + list, "");
      assertThat(answer.getJsonArray(list)).as("an empty list would prove nothing").isNotEmpty();
    }
    assertThat((JsonArray) call(200, "GET prometheus", "")).isNotEmpty();
    call(200, "GET instances?ttl=true&limit=1", "");
  }

  private void readStreamUntil(String type, Lines stream) {
    String operation = "GET " + PREFIX + "watch";
    JsonObject response = operations().get(operation).getJsonObject("responses");
    JsonObject line;
    do {
      line = stream.next();
      assertFits(line, schemaOf(response.getJsonObject("200"), JSON_LINES));
    } while (!line.getString("type").equals(type));
    succeeded.add(operation);
  }

  /** Sends a request such as {@code GET services}, and validates both it and its answer. */
  private Object call(int status, String line, String body) throws IOException {
    String name = line.split("\\?")[0].replace(" ", " " + PREFIX);
    JsonObject operation = operations().get(name);
    if (!body.isEmpty()) {
      JsonObject request = new JsonObject(body.replace('\'', '"'));
      assertFits(request, schemaOf(operation.getJsonObject("requestBody"), JSON));
    }
    HttpResponse<InputStream> response = api.open(line, body);
    Object answer;
    try (InputStream in = response.body()) {
      answer = Json.decodeValue(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
    assertThat(response.statusCode()).as("%s: %s", line, answer).isEqualTo(status);
    assertThat(response.headers().firstValue("Content-Type").orElse("")).startsWith(JSON);
    JsonObject responses = operation.getJsonObject("responses");
    assertFits(answer, schemaOf(responses.getJsonObject(status == 200 ? "200" : "default"), JSON));
    if (status == 200) {
      succeeded.add(name);
    }
    return answer;
  }

  private void assertFits(Object value, JsonObject schema) {
    // The validator looks for references only where JSON Schema keeps its definitions.
    JsonObject definitions = document.getJsonObject("components").getJsonObject("schemas");
    String text = schema.copy().put("$defs", definitions).encode();
    JsonObject withComponents = new JsonObject(text.replace("#/components/schemas/", "#/$defs/"));
    JsonSchemaOptions options =
        new JsonSchemaOptions()
            .setDraft(Draft.DRAFT202012)
            .setBaseUri("app://")
            .setOutputFormat(OutputFormat.Basic);
    OutputUnit result = Validator.create(JsonSchema.of(withComponents), options).validate(value);
    assertThat(result.getValid()).as("%s against %s: %s", value, schema, result).isTrue();
  }

  /** Clients must accept new fields, so the document allows them. But it must describe all ours. */
  private static void forbidUndescribedFields(Object node) {
    if (node instanceof JsonObject object) {
      object.fieldNames().forEach(name -> forbidUndescribedFields(object.getValue(name)));
      if (object.containsKey("properties")) {
        object.put("additionalProperties", false);
      }
    }
  }

  /** Returns the operations by their method and path, such as {@code GET /catalogue/v1/watch}. */
  private Map<String, JsonObject> operations() {
    Map<String, JsonObject> operations = new HashMap<>();
    JsonObject paths = document.getJsonObject("paths");
    for (String path : paths.fieldNames()) {
      JsonObject methods = paths.getJsonObject(path);
      for (String method : methods.fieldNames()) {
        operations.put(method.toUpperCase(Locale.ROOT) + " " + path, methods.getJsonObject(method));
      }
    }
    return operations;
  }

  private Set<String> argumentsOf(JsonObject operation) {
    if (operation.containsKey("requestBody")) {
      return fieldsOf(schemaOf(operation.getJsonObject("requestBody"), JSON));
    }
    Set<String> names = new HashSet<>();
    for (Object parameter : operation.getJsonArray("parameters", new JsonArray())) {
      names.add(resolve((JsonObject) parameter).getString("name"));
    }
    return names;
  }

  private Set<String> fieldsOf(JsonObject schema) {
    return resolve(schema).getJsonObject("properties").fieldNames();
  }

  private JsonObject schemaOf(JsonObject message, String type) {
    return resolve(message).getJsonObject("content").getJsonObject(type).getJsonObject("schema");
  }

  /** Follows a reference, if the object is one. */
  private JsonObject resolve(JsonObject object) {
    if (!object.containsKey("$ref")) {
      return object;
    }
    JsonObject target = document;
    for (String name : object.getString("$ref").substring("#/".length()).split("/")) {
      target = target.getJsonObject(name);
    }
    return target;
  }
}
