package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** Keeps sessions for half an hour, through Mooring's JSON gateway. */
@SpringBootApplication
@RestController
public class Application {

  record Lease(String ID) {}

  record KeyValue(String value) {}

  record Range(List<KeyValue> kvs) {}

  private final WebClient mooring;

  Application(@Value("${mooring.url}") String url) {
    mooring = WebClient.create(url);
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Application.class, arguments);
  }

  @PutMapping("/sessions/{id}")
  Mono<Void> open(@PathVariable String id, @RequestBody String user) {
    return call("/v3/lease/grant", Map.of("TTL", 1800), Lease.class)
        .map(lease -> Map.of("key", encode(id), "value", encode(user), "lease", lease.ID()))
        .flatMap(put -> call("/v3/kv/put", put, Void.class));
  }

  @GetMapping("/sessions/{id}")
  Mono<String> user(@PathVariable String id) {
    return call("/v3/kv/range", Map.of("key", encode(id)), Range.class)
        .map(range -> range.kvs() == null ? "nobody" : decode(range.kvs().get(0).value()));
  }

  private <T> Mono<T> call(String path, Object request, Class<T> response) {
    return mooring.post().uri(path).bodyValue(request).retrieve().bodyToMono(response);
  }

  private static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private static String decode(String base64) {
    return new String(Base64.getDecoder().decode(base64), UTF_8);
  }
}
