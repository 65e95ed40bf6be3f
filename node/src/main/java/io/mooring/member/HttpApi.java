package io.mooring.member;

import io.mooring.api.error.Code;
import io.mooring.api.error.WireError;
import io.mooring.config.NodeConfig;
import io.mooring.console.Diagnostics;
import io.mooring.net.gateway.JsonErrors;
import io.mooring.registry.api.CatalogueRoutes;
import io.mooring.registry.web.HttpErrors;
import java.util.HashMap;
import java.util.Map;

/**
 * The groups of HTTP routes on the client URLs, in matching order, and the settings that enable
 * them. {@link ClientApi} adds a route only as part of an enabled group.
 */
enum HttpApi {
  GATEWAY,
  CATALOGUE,
  /** The routes for {@code mooring top}, {@code du} and {@code quota}. */
  DIAGNOSTICS,
  CONSOLE,
  /** Health, version and metrics. These pages reveal no keys, users or clients. */
  STATUS;

  boolean isEnabled(NodeConfig config) {
    return switch (this) {
      // The diagnostics list key names, which only the gateway makes available over HTTP.
      case GATEWAY, DIAGNOSTICS -> config.http().gateway();
      case CATALOGUE -> config.catalogue().enabled();
      case CONSOLE -> config.http().console();
      case STATUS -> true;
    };
  }

  /** Returns the JSON errors that tell the CLI's users what to enable, by path prefix. */
  static Map<String, String> disabledErrors(NodeConfig config) {
    Map<String, String> errors = new HashMap<>();
    if (!CATALOGUE.isEnabled(config)) {
      errors.put(CatalogueRoutes.PREFIX, JsonErrors.ofUnary(CatalogueRoutes.DISABLED).toString());
    }
    if (!DIAGNOSTICS.isEnabled(config)) {
      WireError disabled =
          HttpErrors.of(
              Code.NOT_FOUND,
              "top, du and quota require the JSON gateway; start the member with"
                  + " --enable-grpc-gateway=true");
      errors.put(Diagnostics.PREFIX, JsonErrors.ofUnary(disabled).toString());
    }
    return errors;
  }
}
