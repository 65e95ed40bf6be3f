package io.mooring.registry.dns;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.BoundedCache;
import io.mooring.base.MemoryAccount;
import io.mooring.catalogue.CatalogueIndex;
import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.CatalogueView;
import io.mooring.config.DnsSettings;
import io.mooring.config.catalogue.Source;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;

/** A real catalogue without a store, and a responder without sockets. dnsjava is the client. */
final class DnsFixture implements CatalogueReader {

  final DnsMeter meter = new DnsMeter();
  final BoundedCache subsets = new BoundedCache(new MemoryAccount(64 << 10));
  final DnsSettings settings;
  final Zone zone;
  final Responder responder;
  volatile boolean usersEnabled;
  volatile long nowMs;

  private final CatalogueIndex index;
  private volatile CatalogueView view = CatalogueView.NOT_LOADED;
  private long revision;

  DnsFixture(String... prefixes) {
    this(settings(0, 0, "mooring", prefixes), 1 << 30);
  }

  DnsFixture(DnsSettings settings, long catalogueBytes) {
    this(settings, "", catalogueBytes);
  }

  DnsFixture(DnsSettings settings, String region, long catalogueBytes) {
    this.settings = settings;
    this.index = new CatalogueIndex(Source.DEFAULTS, region, catalogueBytes);
    SplittableRandom random = new SplittableRandom(1);
    LabelOwners owners = new LabelOwners(settings.labelOwners(), meter);
    ServiceIndex services =
        new ServiceIndex(this, () -> usersEnabled, settings, random, owners, subsets);
    this.zone = new Zone(settings, settings.listen().getAddress(), services, random);
    this.responder = new Responder(settings, zone, meter);
  }

  static DnsSettings settings(int port, int rateLimit, String domain, String... prefixes) {
    return new DnsSettings(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
        List.of(domain.split("\\.")),
        7,
        List.of(prefixes),
        rateLimit,
        1_232,
        Integer.MAX_VALUE,
        List.of(),
        "dc1");
  }

  @Override
  public CatalogueView view() {
    return view;
  }

  @Override
  public long unixMs() {
    return nowMs;
  }

  @Override
  public void addListener(Runnable listener) {
    throw new UnsupportedOperationException("DNS does its work when it is asked");
  }

  void put(String key, String value) {
    index.put(key.getBytes(UTF_8), value.getBytes(UTF_8), 0, ++revision);
    view = index.publish(revision);
  }

  /** Puts many keys, and publishes them together. */
  void putAll(Map<String, String> values) {
    values.forEach(
        (key, value) -> index.put(key.getBytes(UTF_8), value.getBytes(UTF_8), 0, ++revision));
    view = index.publish(revision);
  }

  void delete(String key) {
    index.delete(key.getBytes(UTF_8), ++revision);
    view = index.publish(revision);
  }

  void register(String service, String id, int weight, String... urls) {
    put("/services/" + service + "/" + id, value(service, id, weight, urls));
  }

  /** Registers instances at 10.0.0.1 and the following addresses. */
  void registerMany(String service, int count) {
    Map<String, String> values = new LinkedHashMap<>();
    for (int i = 1; i <= count; i++) {
      String value = value(service, "i" + i, 1, "grpc://10.0." + i / 256 + "." + i % 256 + ":80");
      values.put("/services/" + service + "/i" + i, value);
    }
    putAll(values);
  }

  static String value(String service, String id, int weight, String... urls) {
    String endpoints = Stream.of(urls).collect(Collectors.joining("\",\"", "\"", "\""));
    return "{\"id\":\"%s\",\"name\":\"%s\",\"endpoints\":[%s],\"metadata\":{\"weight\":\"%s\"}}"
        .formatted(id, service, endpoints, weight);
  }

  static Message query(String name, int type) {
    Message query =
        Message.newQuery(Record.newRecord(Name.fromConstantString(name), type, DClass.IN));
    query.getHeader().setID(0x1234);
    return query;
  }

  static Message withEdns(Message query, int udpBytes) {
    query.addRecord(new OPTRecord(udpBytes, 0, 0), Section.ADDITIONAL);
    return query;
  }

  Message ask(String name, int type) {
    return overTcp(query(name, type));
  }

  Message overTcp(Message query) {
    return parse(
        bytes(responder.respondOverTcp(Query.parse(Unpooled.wrappedBuffer(query.toWire())))));
  }

  Message overUdp(Message query) {
    return parse(
        bytes(responder.respondOverUdp(Query.parse(Unpooled.wrappedBuffer(query.toWire())))));
  }

  /** Returns the data of the answers as text. */
  List<String> answers(String name, int type) {
    return ask(name, type).getSection(Section.ANSWER).stream().map(Record::rdataToString).toList();
  }

  static byte[] bytes(ByteBuffer response) {
    byte[] bytes = new byte[response.remaining()];
    response.get(bytes);
    return bytes;
  }

  /** dnsjava forgives a truncated message its missing records, so this counts the bytes. */
  static Message parse(byte[] response) {
    try {
      Message message = new Message(response);
      if (message.numBytes() != response.length) {
        throw new IOException("parsed " + message.numBytes() + " of " + response.length + " bytes");
      }
      return message;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
