package io.mooring.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import io.mooring.testing.Sources;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What each framework writes becomes the same model. */
class DecodersTest {

  private static Keys keys() {
    return new Keys(
        new Source(Layout.GO_ZERO, "user.rpc/"),
        new Source(Layout.GO_ZERO, "/services/zero/"),
        new Source(Layout.GRPC, "foo/"));
  }

  /** Returns all that the only instance has, on one line. */
  private static String decoded(String key, String value) {
    CatalogueView view = keys().put(key, value).view();
    assertThat(view.skipped().isEmpty()).as(() -> "skipped: " + view.skipped().valueAt(0)).isTrue();
    Service service = view.services().valueAt(0);
    Instance one = service.instances().valueAt(0);
    return String.join(
        " ",
        one.layout().text(),
        service.name(),
        one.id(),
        one.status().name(),
        one.endpoint().address(),
        one.urls().toString(),
        "v=" + one.version(),
        "w=" + one.weight(),
        "p=" + one.priority(),
        one.metadata().toString());
  }

  private static String skipped(String key, String value) {
    CatalogueView view = keys().put(key, value).view();
    assertThat(view.instanceCount()).isZero();
    return view.skipped().valueAt(0).reason();
  }

  @Test
  void theJavaClient() {
    assertThat(decoded("/services/pay/10.0.0.7:9000", Keys.own("pay", "10.0.0.7:9000", "")))
        .isEqualTo(
            "mooring pay 10.0.0.7:9000 UP 10.0.0.7:9000 [grpc://10.0.0.7:9000] v=1.4.2 w=100 p=0"
                + " {weight=100, zone=eu-1}");
    String standby = "/mooring/registry/standby/pay/a";
    assertThat(decoded(standby, Keys.own("pay", "h:1", ",'status':'STARTING'")))
        .startsWith("mooring pay a STARTING");
    assertThat(decoded(standby, Keys.own("pay", "h:1", ",'status':'UP'")))
        .startsWith("mooring pay a DOWN");
  }

  /** The values are those of Kratos 2.8.3's ServiceInstance. */
  @Test
  void kratos() {
    String full =
        "{'id':'host-1','name':'helloworld','version':'v1.2.0','metadata':{'weight':'20','zone':"
            + "'eu-1'},'endpoints':['http://10.0.1.5:8000?isSecure=false','grpc://10.0.1.5:9000']}";
    String expected =
        "kratos helloworld host-1 UP 10.0.1.5:8000 [http://10.0.1.5:8000?isSecure=false,"
            + " grpc://10.0.1.5:9000] v=v1.2.0 w=20 p=0 {weight=20, zone=eu-1}";
    assertThat(decoded("/microservices/helloworld/host-1", full)).isEqualTo(expected);
    assertThat(decoded("/services/helloworld/host-1", full)).isEqualTo(expected);
    assertThat(
            decoded(
                "/microservices/helloworld/host-2",
                "{'id':'host-2','name':'helloworld','version':'','metadata':null,"
                    + "'endpoints':['grpc://10.0.1.6:9000']}"))
        .endsWith("10.0.1.6:9000 [grpc://10.0.1.6:9000] v= w=100 p=0 {}");
  }

  /** The first key and value are those of go-zero 1.11.0's publisher. */
  @Test
  void goZero() {
    assertThat(decoded("user.rpc/2350357844484538538", "10.0.2.5:8080"))
        .isEqualTo(
            "go-zero user.rpc 10.0.2.5:8080 UP 10.0.2.5:8080 [grpc://10.0.2.5:8080] v= w=100 p=0"
                + " {}");
    assertThat(decoded("/services/zero/order.rpc/1", "[2001:db8::1]:80"))
        .as("the longer prefix counts")
        .startsWith("go-zero order.rpc [2001:db8::1]:80 UP");
  }

  /** The value is that of the endpoint manager of etcd's client 3.7.5. */
  @Test
  void etcdsResolver() {
    String value = "{'Op':0,'Addr':'10.0.3.5:50051','Metadata':{'n':3,'zone':'a'}}";
    String expected =
        "grpc bar x UP 10.0.3.5:50051 [grpc://10.0.3.5:50051] v= w=100 p=0 {n=3, zone=a}";
    assertThat(decoded("foo/bar/x", value)).isEqualTo(expected);
    assertThat(decoded("/services/bar/x", value)).isEqualTo(expected);
    assertThat(decoded("foo/x", "{'Addr':'h:1','Metadata':'any'}")).startsWith("grpc foo x UP h:1");
  }

  @Test
  void goMicro() {
    assertThat(
            decoded(
                "/micro/registry/greeter/greeter-1",
                "{'name':'greeter','version':'latest','metadata':{'a':'1','b':'1'},'endpoints':[{"
                    + "'name':'Say.Hello'}],'nodes':[{'id':'greeter-1','address':'10.0.0.2:4100',"
                    + "'metadata':{'b':'2'}}]}"))
        .isEqualTo(
            "go-micro greeter greeter-1 UP 10.0.0.2:4100 [10.0.0.2:4100] v=latest w=100 p=0"
                + " {a=1, b=2}");
  }

  @Test
  void goMicroWithADomainBeforeTheName() {
    assertThat(decoded("/micro/registry/micro/greeter/g1", "{'nodes':[{'address':'h:1'}]}"))
        .startsWith("go-micro greeter g1 UP h:1 ");
    assertThat(
            ServiceName.of("greeter").prefixesIn(new Source(Layout.GO_MICRO, "/micro/registry/")))
        .containsExactly("/micro/registry/", "/micro/registry/greeter/");
  }

  @Test
  void aDirectoryOfSkyDnsIsAnInstanceThatIsKnownByItsAddress() {
    String value = "{'host':'h','port':1}";
    assertThat(decoded("/skydns/test/apex/", value)).startsWith("skydns apex.test h:1 UP h:1 ");

    Keys keys = new Keys().put("/skydns/test/apex/", value).put("/skydns/test/apex/x", value);
    keys.put(Keys.control("apex.test", "h:1"), "{'drain':true}");
    assertThat(Keys.instances(keys.view()))
        .containsExactly("apex.test h:1 DRAINED", "apex.test x UP");
  }

  @Test
  void kitexAndHertz() {
    assertThat(
            decoded(
                "kitex/registry-etcd/echo/10.0.0.3:8888",
                "{'network':'tcp','address':'10.0.0.3:8888','weight':0,'tags':null}"))
        .isEqualTo("kitex echo 10.0.0.3:8888 UP 10.0.0.3:8888 [10.0.0.3:8888] v= w=10 p=0 {}");
    assertThat(
            decoded(
                "hertz/registry-etcd/web/my_host:80",
                "{'network':'tcp','address':'my_host:80','weight':30,'tags':{'idc':'a'}}"))
        .isEqualTo("hertz web my_host:80 UP my_host:80 [http://my_host:80] v= w=30 p=0 {idc=a}");
  }

  @Test
  void dubbo() {
    String url =
        "dubbo://10.0.0.4:20880/com.acme.Pay?methods=a,b&timestamp=17&version=2.0&weight=0";
    String key = "/dubbo/com.acme.Pay/providers/" + URLEncoder.encode(url, StandardCharsets.UTF_8);
    assertThat(decoded(key, "7587"))
        .isEqualTo(
            "dubbo com.acme.Pay 10.0.0.4:20880 UP 10.0.0.4:20880"
                + " [dubbo://10.0.0.4:20880/com.acme.Pay] v=2.0 w=0 p=0"
                + " {methods=a,b, timestamp=17, version=2.0, weight=0}");
    assertThat(decoded(key + "%26enabled%3Dfalse", "")).contains(" DOWN ");
    String application =
        "{'serviceName':'shop','host':'10.0.0.5','port':20880,'enabled':true,'healthy':%s,"
            + "'metadata':{'dubbo.metadata.storage-type':'local'}}";
    assertThat(decoded("/services/shop/10.0.0.5:20880", application.formatted(true)))
        .isEqualTo(
            "dubbo shop 10.0.0.5:20880 UP 10.0.0.5:20880 [10.0.0.5:20880] v= w=100 p=0"
                + " {dubbo.metadata.storage-type=local}");
    assertThat(decoded("/services/shop/x", application.formatted(false))).contains(" DOWN ");
  }

  /** Dubbo 2.7 writes the settings that a provider inherits with the prefix "default.". */
  @Test
  void dubboReadsSettingsAsItsUrlDoes() {
    String key = "/dubbo/Pay/providers/dubbo%3A%2F%2Fh%3A1%2FPay%3F";
    assertThat(decoded(key + "default.version%3D2%26default.weight%3D7", "")).contains("v=2 w=7");
    assertThat(decoded(key + "weight%3D-1%26default.weight%3D7", "")).contains("w=0");
    assertThat(decoded(key + "enabled%3DFALSE", "")).contains(" DOWN ");
  }

  /** The fields are those of DefaultServiceInstance in dubbo-go 3.3, and in 1.5.8. */
  @Test
  void dubboGo() {
    assertThat(
            decoded(
                "/services/shop/10.0.0.5:20000",
                "{'ID':'10.0.0.5:20000','ServiceName':'shop','Host':'10.0.0.5','Port':20000,"
                    + "'Weight':30,'Enable':true,'Healthy':true,'Metadata':{'a':'b'},"
                    + "'ServiceMetadata':null,'Address':'','GroupName':'','Tag':''}\n"))
        .isEqualTo(
            "dubbo shop 10.0.0.5:20000 UP 10.0.0.5:20000 [10.0.0.5:20000] v= w=30 p=0 {a=b}");
    assertThat(
            decoded(
                "/services/shop/h:1",
                "{'Id':'h:1','ServiceName':'shop','Host':'h','Port':1,'Enable':false,"
                    + "'Healthy':true,'Metadata':null,'GroupName':''}"))
        .isEqualTo("dubbo shop h:1 DOWN h:1 [h:1] v= w=100 p=0 {}");
  }

  @Test
  void aDubboApplicationHasAnEndpointForEachProtocol() {
    String ports = "[{`port`:50051,`protocol`:`tri`},7,{`port`:20880,`protocol`:`dubbo`}]";
    String value = "{'serviceName':'a','host':'h','port':%s,'metadata':{'dubbo.endpoints':'%s'}}";
    String listed = ports.replace("`", "\\'");
    assertThat(decoded("/services/a/x", value.formatted(20880, listed)))
        .contains(" h:20880 [dubbo://h:20880, tri://h:50051] ");
    assertThat(decoded("/services/a/x", value.formatted(1, listed)))
        .contains(" h:1 [h:1, tri://h:50051, dubbo://h:20880] ");
    assertThat(decoded("/services/a/x", value.formatted(1, "[{"))).contains(" h:1 [h:1] ");
  }

  @Test
  void goMicroBeforeThePortMovedIntoTheAddress() {
    assertThat(
            decoded(
                "/micro-registry/greeter/g-1",
                "{'name':'greeter','nodes':[{'id':'g-1','address':'10.0.0.2','port':4100}]}"))
        .isEqualTo("go-micro greeter g-1 UP 10.0.0.2:4100 [10.0.0.2:4100] v= w=100 p=0 {}");
  }

  @Test
  void theNamesOfFieldsMatchInAnyCaseAsInGo() {
    assertThat(decoded("/skydns/local/db/x", "{'Host':'h','PORT':1}")).contains(" h:1 ");
    assertThat(decoded("foo/x", "{'addr':'h:1','metadata':{'a':'b'}}")).endsWith("{a=b}");
    assertThat(decoded("/services/a/x", "{'Endpoints':['grpc://h:1']}")).startsWith("kratos a");
    assertThat(decoded("kitex/registry-etcd/a/x", "{'Address':'h:1','Weight':3}")).contains("w=3");
    assertThat(decoded("/micro/registry/a/x", "{'Nodes':[{'Address':'h:1'}]}")).contains(" h:1 ");
  }

  @Test
  void theMainEndpointIsTheFirstWithAHost() {
    assertThat(decoded("/microservices/a/x", "{'endpoints':['unix:///run/a','grpc://h:1']}"))
        .contains(" h:1 [grpc://h:1, unix:///run/a] ");
  }

  @Test
  void skyDnsIgnoresOnlyItsConfigurationAndReverseRecords() {
    assertThat(decoded("/skydns/arpa/home/nas/x", "{'host':'h'}")).contains(" nas.home.arpa x ");
    assertThat(skipped("/skydns/db", "{'host':'h'}")).contains("NAME/ID");
  }

  @Test
  void skyDns() {
    assertThat(decoded("/skydns/local/db/x1", "{'host':'::1','port':5432,'priority':20,'ttl':60}"))
        .isEqualTo("skydns db.local x1 UP [::1]:5432 [[::1]:5432] v= w=100 p=20 {ttl=60}");
    assertThat(decoded("/skydns/com/acme/www", "{'host':'lb.acme.com.','weight':5}"))
        .isEqualTo("skydns acme.com www UP lb.acme.com. [lb.acme.com.] v= w=5 p=10 {}");
  }

  @Test
  void whatFrameworksKeepBesideInstancesIsNeitherListedNorSkipped() {
    CatalogueView view =
        keys()
            .put("/dubbo/com.acme.Pay", "1")
            .put("/dubbo/com.acme.Pay/providers", "1")
            .put("/dubbo/com.acme.Pay/consumers/consumer%3A%2F%2F10.0.0.9", "1")
            .put("/services/shop", "1")
            .put("/skydns/config", "{}")
            .put("/skydns/arpa/in-addr/10/0/0/1", "{'host':'a.local'}")
            .put("/skydns/com/acme/spf", "{'text':'v=spf1'}")
            .put("/skydns/com/acme/mx", "{'host':'mail.acme.com','mail':true}")
            .put("/elsewhere/a/b", Keys.own("a", "h:1", ""))
            .view();
    assertThat(view.bytes()).isZero();
  }

  @Test
  void whatDoesNotDecodeIsSkippedWithItsReason() {
    for (String value : List.of("", "null", "[]", "7", "{", "{}{}", "[".repeat(100_000))) {
      assertThat(skipped("/microservices/a/b", value)).isEqualTo("the value is not a JSON object");
    }
    assertThat(skipped("/microservices/a/b", "{'a':".repeat(100_000))).contains("not a JSON");
    assertThat(skipped("/services/a/b", "{'endpoints':[]}")).contains("neither \"endpoints\"");
    assertThat(skipped("/microservices/a/b", "{'endpoints':7}")).contains("no \"endpoints\"");
    assertThat(skipped("/micro/registry/a/b", "{'nodes':[7]}")).contains("no \"nodes\"");
    assertThat(skipped("kitex/registry-etcd/a/b", "{'address':7}")).contains("no \"address\"");
    assertThat(skipped("/skydns/a/b", "{}")).contains("no \"host\"");
    for (String address : List.of("", "h:65536", ":80", "a b:1", "unix:///run/a", "[::1", "<b>")) {
      assertThat(skipped("user.rpc/1", address)).as(address).startsWith("the address is neither");
    }
    assertThat(skipped("/dubbo/a/providers/%zz", "")).contains("encoded URL");
    assertThat(skipped("/microservices/a", "{}")).contains("NAME/ID");
    assertThat(skipped("/services/a/", "{}")).contains("NAME/ID");
    assertThat(skipped("/services/a/b/c", "{}")).contains("slash");
    assertThat(skipped("/services/a\n/b", "{}")).contains("control character");
    assertThat(
            skipped(
                "/services/a/b", "{'Addr':'h:1','Metadata':{'a':'" + "x".repeat(40_000) + "'}}"))
        .contains("too large");
    assertThat(skipped(Source.OVERRIDES.prefix() + "a/b", "{'drain':'yes'}"))
        .contains("true or false");
    assertThat(skipped(Source.OVERRIDES.prefix() + "a/b", "{'drain':true,'weight':0}"))
        .contains("at least 1");

    Keys binary = keys();
    binary.index.put("/services/a/\u00ff".getBytes(StandardCharsets.ISO_8859_1), new byte[0], 0, 2);
    assertThat(binary.view().skipped().valueAt(0).reason()).isEqualTo("the key is not valid UTF-8");
  }

  @Test
  void theManualNamesEveryLayoutAndDefaultPrefix() {
    String page =
        Sources.read(Sources.root().resolve("docs/reference/catalogue.md"))
            + Sources.read(Sources.root().resolve("docs/reference/registry-keys.md"));
    assertThat(Layout.values()).allMatch(layout -> page.contains("`" + layout.text() + "`"));
    assertThat(Source.DEFAULTS).allMatch(source -> page.contains("`" + source.prefix()));
  }
}
