package io.mooring.console;

import io.mooring.api.error.WireError;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.quota.Quotas;
import io.mooring.raft.Consensus;
import io.mooring.read.ReaderPool;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.HttpErrors;
import io.mooring.registry.web.HttpPipeline;
import io.mooring.registry.web.PresentedCredentials;
import io.mooring.service.call.AccessControl;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.util.function.Supplier;

/**
 * The routes that the console shares with the CLI. The CLI calls them under {@code /diagnostics/},
 * which is enabled together with the JSON gateway. That path also accepts a password, so that a
 * command needs no login, which waits during an election. One instance per client loop.
 */
public final class Diagnostics {

  public static final String PREFIX = "/diagnostics/";

  private final Consensus consensus;
  private final ReadableKeys.Factory keys;
  private final Quotas quotas;
  private final CatalogueService catalogue;
  private final Supplier<SharedClusterState> cluster;

  /** Creates the routes; {@code cluster} is not called before the first request. */
  public Diagnostics(
      Consensus consensus,
      AccessControl access,
      ReaderPool readers,
      Quotas quotas,
      CatalogueService catalogue,
      Supplier<SharedClusterState> cluster) {
    this.consensus = consensus;
    this.keys = new ReadableKeys.Factory(access, readers);
    this.quotas = quotas;
    this.catalogue = catalogue;
    this.cluster = cluster;
  }

  /** Adds the routes for the CLI. */
  public void addTo(Router router, HttpPipeline.Components pipeline) {
    ApiRoutes api =
        new ApiRoutes("diagnostics API", PREFIX, pipeline) {
          @Override
          public PresentedCredentials credentialsOf(HttpServerRequest request) {
            PresentedCredentials password =
                PresentedCredentials.basic(request.getHeader(HttpHeaders.AUTHORIZATION));
            return password.isNone() ? super.credentialsOf(request) : password;
          }

          @Override
          protected int statusOf(WireError error) {
            return HttpErrors.status(error);
          }
        };
    addTo(api);
    api.post("watchers", Privilege.USER, this::watchers);
    api.post("lease-owners", Privilege.ROOT, call -> leaseOwners().largest(call, cluster.get()));
    api.post("leases", Privilege.ROOT, call -> leaseOwners().idsOfUsers(call, cluster.get()));
    router.route(PREFIX + "*").useNormalizedPath(false).handler(api::handle);
  }

  Future<JsonObject> watchers(ApiCall call) {
    return cluster.get().watchers().query(call, catalogue, cluster.get());
  }

  private LeaseOwners leaseOwners() {
    return cluster.get().leaseOwners();
  }

  void addTo(ApiRoutes api) {
    api.add("POST", "usage", call -> Future.succeededFuture(UsageStream.open(keys, call)))
        .body(ApiRoutes.MAX_BODY_BYTES)
        .needs(Privilege.USER);
    api.post(
        "quotas",
        Privilege.USER,
        call ->
            quotas
                .catchUp(call.context().loop())
                .compose(ready ->
                    keys.read(call.context(), readable -> QuotaReport.of(quotas, readable))));
    api.post(
        "clients",
        Privilege.ROOT,
        call ->
            cluster
                .get()
                .clients()
                .queryCluster(
                    call.context(),
                    call.arguments(),
                    consensus.view().members().list(),
                    cluster.get().servingReplicas()));
  }
}
