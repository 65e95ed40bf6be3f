package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.config.catalogue.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** Feeds an index with texts, and describes its views. JSON may have single quotes. */
final class Keys {

  final CatalogueIndex index;
  long revision = 1;

  Keys(long maxBytes, Source... more) {
    List<Source> sources = new ArrayList<>(Source.DEFAULTS);
    sources.addAll(List.of(more));
    index = new CatalogueIndex(sources, maxBytes);
    index.publish(revision);
  }

  Keys(Source... more) {
    this(1L << 30, more);
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static String control(String service, String id) {
    return new InstanceName(ServiceName.of(service), id).overrideKey();
  }

  /** Returns a value as the Java client writes it. */
  static String own(String name, String address, String more) {
    return "{'id':'%2$s','name':'%1$s','version':'1.4.2','metadata':{'weight':'100','zone':'eu-1'},"
        .concat("'endpoints':['grpc://%2$s'],'Addr':'%2$s'%3$s}")
        .formatted(name, address, more)
        .replace('\'', '"');
  }

  Keys put(String key, String value) {
    index.put(bytes(key), bytes(value.replace('\'', '"')), 7, ++revision);
    return this;
  }

  Keys register(String name, String address) {
    return put("/services/" + name + "/" + address, own(name, address, ""));
  }

  Keys delete(String key) {
    index.delete(bytes(key), ++revision);
    return this;
  }

  CatalogueView view() {
    return index.publish(revision);
  }

  /** Returns {@code service id STATUS} for each instance. */
  static List<String> instances(CatalogueView view) {
    List<String> all = new ArrayList<>();
    for (TreeCursor<Service> services = view.services().cursor(); services.next(); ) {
      for (TreeCursor<Instance> each = services.value().instances().cursor(); each.next(); ) {
        all.add(services.value().name() + " " + each.value().id() + " " + each.value().status());
      }
    }
    return all;
  }

  /** Returns {@code id BEFORE>AFTER} for each change, with the statuses. */
  static List<String> changes(CatalogueView view) {
    ChangeHistory history = view.history();
    return LongStream.range(history.start(), history.end())
        .mapToObj(history::get)
        .map(it -> it.instance().id() + " " + status(it.before()) + ">" + status(it.after()))
        .toList();
  }

  private static String status(Instance instance) {
    return instance == null ? "" : instance.status().name();
  }
}
