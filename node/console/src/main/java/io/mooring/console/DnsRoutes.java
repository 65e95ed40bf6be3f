package io.mooring.console;

import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.InstanceFilter;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.registry.dns.DnsServer;
import io.mooring.registry.web.ApiCall;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The route that reports the DNS listener's address and a service's DNS name. One instance per
 * event loop.
 */
public final class DnsRoutes {

  private final @Nullable DnsServer dns;
  private final CatalogueReader catalogue;
  private final CatalogueService catalogueService;

  /**
   * Creates the route for a client event loop.
   *
   * @param dns null if the member does not serve DNS
   */
  public DnsRoutes(
      @Nullable DnsServer dns, CatalogueReader catalogue, CatalogueService catalogueService) {
    this.dns = dns;
    this.catalogue = catalogue;
    this.catalogueService = catalogueService;
  }

  void addTo(ApiRoutes api) {
    api.get("dns", Privilege.USER, this::describeDnsName);
  }

  private Future<JsonObject> describeDnsName(ApiCall call) {
    ServiceName name = call.arguments().service();
    DnsServer server = dns;
    if (server == null) {
      return Future.succeededFuture(new JsonObject().put("enabled", false));
    }
    InetSocketAddress address = server.address();
    JsonObject response = new JsonObject().put("enabled", true).put("port", address.getPort());
    if (!address.getAddress().isAnyLocalAddress()) {
      response.put("host", address.getAddress().getHostAddress());
    }
    return catalogueService
        .authenticateReader(call.context())
        .compose(reader -> {
          // Don't reveal that a service exists to a user who cannot read any of its instances.
          Service service = catalogue.view().service(name);
          if (service == null || InstanceFilter.of(reader).count(service).total() == 0) {
            return Future.succeededFuture(response);
          }
          return Future.fromCompletionStage(server.nameOf(name), Vertx.currentContext())
              .map(found -> response.put("name", found.orElse(null)));
        });
  }
}
