package io.mooring.registry.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The keys and values of instances, byte for byte as released versions write them. Clients and
 * members of different versions compare these bytes, and programs in other languages read them.
 */
@Tag("gate")
class StoredValuesTest {

  private static TestNode node;
  private static CatalogueClient api;
  private static MooringClient client;

  /** The target of a probe, which gets no answer. */
  private static ServerSocket silent;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
    node = TestNode.start(directory, "memory", "--health-check-networks=127.0.0.1");
    api = new CatalogueClient(node.clientPort());
    client =
        MooringClient.builder()
            .endpoints("127.0.0.1:" + node.clientPort())
            .namespace("java")
            .build();
  }

  @AfterAll
  static void stop() throws IOException {
    client.close();
    node.close();
    silent.close();
  }

  private static List<KeyValue> keysOf(String namespace) {
    return client.execute(Get.prefix("/namespaces/" + namespace + "/")).join().keyValues();
  }

  /** Waits until a namespace holds these lines of key and value, with single quotes. */
  private static void assertStored(String namespace, String... lines) {
    int rootLength = ("/namespaces/" + namespace).length();
    await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .untilAsserted(() ->
            assertThat(keysOf(namespace))
                .map(key -> key.key().toString().substring(rootLength) + " " + key.value())
                .map(line -> line.replace('"', '\''))
                .map(line -> line.replaceAll("'(since|lease|time)':[^,}]+", "'$1':*"))
                .filteredOn(line -> !line.startsWith("/mooring/clients/"))
                .containsExactly(lines));
  }

  @Test
  void theJavaClientWithACheckAndAControlKey() {
    // The member may not probe this address, so the result is only what the test writes.
    ServiceInstance pay =
        ServiceInstance.builder("pay", "http://192.0.2.7:80")
            .id("a")
            .version("1.4")
            .zone("eu-1")
            .healthCheck("http://192.0.2.7:80/ok", Duration.ofSeconds(5))
            .build();
    String head = "{'id':'a','name':'pay','version':'1.4','metadata':{'weight':";
    String middle =
        ",'zone':'eu-1'},'endpoints':['http://192.0.2.7:80'],'Addr':'192.0.2.7:80','since':*,"
            + "'checks':[{'id':'health','url':'http://192.0.2.7:80/ok','intervalMs':5000,";
    String passing = "'status':'passing','reason':''}]";
    String standby = "/mooring/registry/standby/pay/a ";
    String control = "/namespaces/java/mooring/registry/control/pay/a";

    Registration registration = client.registry().register(pay).join();
    assertStored("java", "/services/pay/a " + head + "'100'" + middle + passing + "}");

    registration.setStatus(ServiceInstance.Status.STARTING).join();
    assertStored("java", standby + head + "'100'" + middle + passing + ",'status':'STARTING'}");

    api.put(control, "{'drain':true,'weight':5}", 0);
    assertStored(
        "java",
        "/mooring/registry/control/pay/a {'drain':true,'weight':5}",
        standby
            + (head + "'5'" + middle + passing)
            + ",'status':'DRAINED','overridden':{'status':'STARTING','weight':'100'}}");

    api.delete(control);
    registration.setStatus(ServiceInstance.Status.UP).join();
    assertStored("java", "/services/pay/a " + head + "'100'" + middle + passing + "}");

    KeyValue own = client.execute(Get.key("/namespaces/java/services/pay/a")).join().first().get();
    String critical = "'status':'critical','reason':'refused'}]";
    api.put(
        own.key().toString(),
        own.value().toString().replace('"', '\'').replace(passing, critical),
        own.lease());
    registration.update(pay.toBuilder().weight(7).build()).join();
    assertStored(
        "java", standby + head + "'7'" + middle + critical + ",'status':'DOWN','byChecks':true}");
  }

  @Test
  void theJsonApiWithATtlCheckAndAControlKey() {
    String name = "{'namespace':'api','service':'job','id':'a'";
    String head = "{'id':'a','name':'job','version':'2','metadata':{'b':'c','weight':";
    String middle =
        "},'endpoints':['tcp://h:1','http://h:2'],'Addr':'h:1','via':'api',"
            + "'checks':[{'id':'ttl','ttlSeconds':600,'lease':*,'removeAfterMs':3600000,";
    String alive = "/mooring/registry/alive/job/a/ttl ";
    String standby = "/mooring/registry/standby/job/a ";
    String up = "/services/job/a " + head + "'100'" + middle + "'status':'passing','reason':''}]}";
    String critical = "'status':'critical','reason':'full'}]";

    api.call(
        "POST register",
        name
            + ",'version':'2','metadata':{'b':'c'},'endpoints':['tcp://h:1','http://h:2'],"
            + "'checks':[{'ttl':'10m','removeAfter':'1h'}]}");
    assertStored("api", alive, up);

    api.call("POST renew", name + ",'status':'critical','reason':'full'}");
    assertStored(
        "api",
        alive,
        standby + head + "'100'" + middle + critical + ",'status':'DOWN','byChecks':true}");

    api.call("POST weight", name + ",'weight':3}");
    api.call("POST drain", name + ",'by':'ana','reason':'disk'}");
    assertStored(
        "api",
        alive,
        "/mooring/registry/control/job/a"
            + " {'weight':3,'drain':true,'by':'ana','reason':'disk','time':*}",
        standby
            + (head + "'3'" + middle + critical)
            + ",'status':'DRAINED','byChecks':true,'overridden':{'status':'DOWN','weight':'100'}}");

    api.call("POST undrain", name + "}");
    api.call("POST weight", name + "}");
    api.call("POST renew", name + "}");
    assertStored("api", alive, up);
  }

  @Test
  void aProbeWithAllItsOptions() {
    String url = "http://127.0.0.1:" + silent.getLocalPort() + "/ok";
    api.call(
        "POST register",
        "{'namespace':'probed','service':'db','endpoints':['tcp://h:1'],'checks':[{'url':'%s',"
                .formatted(url)
            + "'interval':'1h','timeout':'9s','passes':100,'failures':100,'method':'POST',"
            + "'headers':{'B':'2','A':'1'},'body':'x','redirects':false,'verify':false,"
            + "'serverName':'db'}]}");
    assertStored(
        "probed",
        "/mooring/registry/standby/db/h:1 {'id':'h:1','name':'db','version':'',"
            + "'metadata':{'weight':'100'},'endpoints':['tcp://h:1'],'Addr':'h:1','via':'api',"
            + "'checks':[{'id':'http','url':'%s','intervalMs':3600000,".formatted(url)
            + "'timeoutMs':9000,'passes':100,'failures':100,'method':'POST',"
            + "'headers':{'A':'1','B':'2'},'body':'x','redirects':false,'verify':false,"
            + "'serverName':'db','status':'pending','reason':''}],"
            + "'status':'STARTING','byChecks':true}");
  }

  @Test
  void unknownFieldsAndTheOriginKeepTheirPlaces() {
    String fields =
        "{'x':[1.5,null],'Addr':'h:1','endpoints':['tcp://h:1'],'via':'nacos',"
            + "'details':{'z':{'a':true}},'checks':[7]";
    String control = "/namespaces/unknown/mooring/registry/control/s/a";
    api.put("/namespaces/unknown/services/s/a", fields + "}", 0);

    api.put(control, "{'drain':true,'weight':2,'ticket':4}", 0);
    assertStored(
        "unknown",
        "/mooring/registry/control/s/a {'drain':true,'weight':2,'ticket':4}",
        "/mooring/registry/standby/s/a "
            + fields
            + ",'status':'DRAINED','metadata':{'weight':'2'},"
            + "'overridden':{'status':'UP','weight':''}}");

    api.call("POST undrain", "{'namespace':'unknown','service':'s','id':'a'}");
    api.call("POST weight", "{'namespace':'unknown','service':'s','id':'a'}");
    assertStored(
        "unknown",
        "/mooring/registry/control/s/a {'ticket':4}",
        "/services/s/a " + fields + ",'metadata':{}}");
  }
}
