package io.mooring.member;

import io.mooring.config.NodeConfig;
import io.mooring.console.Diagnostics;
import io.mooring.registry.api.CatalogueRoutes;
import java.util.HashMap;
import java.util.Map;

/**
 * The groups of HTTP routes on the client URLs, in matching order, and the settings that enable
 * them. {@link ClientApi} adds a route only as part of an enabled group.
 */
enum HttpApi {
  GATEWAY,
  CATALOGUE,
  /** The routes for {@code mooring top} and {@code mooring du}. */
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

  /** Returns the errors that tell the CLI's users what to enable, by path prefix. */
  static Map<String, String> disabledMessages(NodeConfig config) {
    Map<String, String> messages = new HashMap<>();
    if (!CATALOGUE.isEnabled(config)) {
      messages.put(CatalogueRoutes.PREFIX, CatalogueRoutes.DISABLED.text());
    }
    if (!DIAGNOSTICS.isEnabled(config)) {
      messages.put(
          Diagnostics.PREFIX,
          "mooring: top and du require the JSON gateway; start the member with"
              + " --enable-grpc-gateway=true");
    }
    return messages;
  }
}
