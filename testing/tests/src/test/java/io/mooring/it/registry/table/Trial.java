package io.mooring.it.registry.table;

import static io.mooring.it.registry.table.Request.Api.CONSUL;
import static io.mooring.it.registry.table.Request.Api.EUREKA;
import static io.mooring.it.registry.table.Request.Api.JSON;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.Lease;
import io.mooring.client.Session;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * One sample in one cluster. Its name is that of its service, of its namespace in Consul's API, and
 * of its keys, so that no trial disturbs another.
 */
final class Trial {

  final Site site;
  final Sample sample;
  final String name;

  /** What the calls of the Java client have returned, the newest first. */
  private final Deque<Object> results = new ConcurrentLinkedDeque<>();

  /** The ids of the sessions that it has created, the newest first. */
  private final Deque<String> sessions = new ConcurrentLinkedDeque<>();

  private String index = "";

  Trial(Site site, Sample sample, String name) {
    this.site = site;
    this.sample = sample;
    this.name = name;
  }

  /**
   * Replaces the variables of a request.
   *
   * <pre>
   *   $s        the name of the trial
   *   $n        the number of the caller
   *   $b        a value with that number, in Base64
   *   $id       the session that the trial has created
   *   $index    Consul's index of what the last step has written
   *   $probe    a URL that passes a check
   * </pre>
   */
  String expand(String text, int number) {
    return text.replace("$s", name)
        .replace("$b", JsonClient.base64("new" + number))
        .replace("$n", Integer.toString(number))
        .replace("$id", String.valueOf(sessions.peekFirst()))
        .replace("$index", index)
        .replace("$probe", site.probeUrl());
  }

  /** Makes calls that precede the sample's. An object of the Java client stays with its member. */
  void prepare(List<Call> steps) {
    for (Call step : steps) {
      Answer answer = step.make(this, step instanceof JavaCall ? site.target : site.other, 0);
      assertThat(answer.isDone()).as("%s: the step %s: %s", sample, step, answer).isTrue();
      if (step instanceof Request request && request.api() == CONSUL) {
        readIndex(request);
      }
    }
  }

  private void readIndex(Request step) {
    String written = step.path().startsWith("/v1/kv/") ? "kv/k" : "health/service/" + name;
    index =
        CONSUL
            .client(site.other, name)
            .get("/v1/" + written + "?consistent")
            .headers()
            .firstValue("X-Consul-Index")
            .orElseThrow();
  }

  Answer send(ClusterMember member, int number) {
    return sample.call().make(this, member, number);
  }

  void keepSession(String id) {
    sessions.addFirst(id);
  }

  void keep(Object result) {
    results.addFirst(result);
  }

  /** Returns the newest object of a class that the Java client has returned. */
  <T> T kept(Class<T> type) {
    return results.stream().filter(type::isInstance).map(type::cast).findFirst().orElseThrow();
  }

  /** Removes all that the trial may have made, through the API that has made it. */
  void deregister() throws Exception {
    if (sample.call() instanceof Request request) {
      switch (request.api()) {
        case JSON -> remove(JSON.request("POST deregister", "{'service':'$s','id':'a'}"));
        case EUREKA -> remove(EUREKA.request("DELETE apps/$s/a"));
        case CONSUL -> deregisterFromConsul();
      }
    } else {
      closeResults();
    }
    // A drain outlasts its instance on purpose.
    remove(JSON.request("DELETE controls?service=$s&id=a"));
  }

  private void deregisterFromConsul() {
    for (String id : sessions) {
      remove(CONSUL.request("PUT session/destroy/" + id));
    }
    remove(CONSUL.request("DELETE kv/?recurse"));
    for (String node : List.of("127.0.0.1", "db")) {
      remove(CONSUL.request("PUT catalog/deregister", "{'Node':'" + node + "'}"));
    }
  }

  private void closeResults() throws Exception {
    for (Object result : results) {
      boolean shared = result instanceof Session own && own.ttl().equals(Site.SHARED_SESSION_TTL);
      if (result instanceof AutoCloseable open && !shared) {
        open.close();
      } else if (result instanceof Lease lease) {
        remove(new JavaCall("revoke", (client, trial, n) -> client.leases().revoke(lease.id())));
      }
    }
    remove(JavaSamples.DELETE);
  }

  private Answer remove(Call call) {
    Answer answer = call.make(this, site.other, 0);
    assertThat(answer.isFailed()).as("%s: at the end, %s: %s", sample, call, answer).isFalse();
    return answer;
  }
}
