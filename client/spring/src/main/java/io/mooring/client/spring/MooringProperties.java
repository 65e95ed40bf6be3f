package io.mooring.client.spring;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.Tls;
import io.mooring.client.internal.ControlValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;

/**
 * The properties of the starter. Their descriptions here are what an IDE shows.
 *
 * @param endpoints Members to begin with, each as host:port or as a URL.
 * @param namespace Namespace in which the application registers, discovers, and finds its
 *     configuration.
 * @param discoverMembers Whether to also use the URLs that the members advertise.
 * @param timeout Time for a call, for the registration, and for the first list of a service.
 * @param failoverTimeout Time that a member may be silent before the client leaves it.
 * @param sessionTtl Time after which an application that has died leaves the registry.
 * @param ejectionTime Time for which an instance is left out after a load-balanced call could not
 *     connect to it. 0 turns that off.
 * @param username User to log in as.
 * @param password Password of the user.
 * @param tls Files for TLS, in PEM format. Each is a path, or begins with classpath:.
 * @param registration How this application appears in the registry.
 * @param config How spring.config.import=mooring: reads the configuration.
 */
@ConfigurationProperties("mooring")
record MooringProperties(
    @DefaultValue("localhost:2379") List<String> endpoints,
    @DefaultValue("default") String namespace,
    @DefaultValue("true") boolean discoverMembers,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue("2s") Duration failoverTimeout,
    @DefaultValue("15s") Duration sessionTtl,
    @DefaultValue("15s") Duration ejectionTime,
    @Nullable String username,
    @Nullable String password,
    @DefaultValue TlsFiles tls,
    @DefaultValue Instance registration,
    @DefaultValue Config config) {

  /**
   * @param caFile Certificates of the CAs to trust, instead of those of the JVM.
   * @param certFile Certificate of this client.
   * @param keyFile Private key of that certificate.
   */
  record TlsFiles(@Nullable String caFile, @Nullable String certFile, @Nullable String keyFile) {
    /** An empty value, as of {@code ${CA_FILE:}}, means no file. */
    TlsFiles {
      caFile = StringUtils.hasText(caFile) ? caFile : null;
      certFile = StringUtils.hasText(certFile) ? certFile : null;
      keyFile = StringUtils.hasText(keyFile) ? keyFile : null;
    }
  }

  /**
   * @param enabled Whether to register this application.
   * @param failFast Whether the application fails to start if it cannot register. Otherwise it
   *     starts, and registers when it can.
   * @param readinessInterval Time between two checks of the actuator's health group "readiness". 0
   *     turns them off.
   * @param name Name of the service. Defaults to spring.application.name.
   * @param id Id of this instance. Defaults to host:port.
   * @param host Host at which others reach it. Defaults to server.address, or to the first address
   *     of the machine that is not a loopback address.
   * @param port Port at which others reach it. Defaults to that of the web server.
   * @param scheme Scheme of its URL. Defaults to https if server.ssl is set, otherwise to http.
   * @param endpoints Further endpoints, as URLs such as grpc://10.0.0.7:9090.
   * @param version Version of the application.
   * @param weight Its share of the traffic, relative to the other weights. Defaults to 100.
   * @param zone Its zone. Defaults to spring.cloud.loadbalancer.zone.
   * @param metadata Further metadata.
   * @param healthCheck What the members probe: a URL, or a path such as /actuator/health/readiness,
   *     to which the port, the context path and the actuator's base path are added. While that
   *     fails, the instance is down.
   * @param healthCheckInterval Time between two of those probes.
   */
  record Instance(
      @DefaultValue("true") boolean enabled,
      @DefaultValue("true") boolean failFast,
      @DefaultValue("2s") Duration readinessInterval,
      @Nullable String name,
      @Nullable String id,
      @Nullable String host,
      @Nullable Integer port,
      @Nullable String scheme,
      @DefaultValue List<String> endpoints,
      @Nullable String version,
      @Nullable Integer weight,
      @Nullable String zone,
      @DefaultValue Map<String, String> metadata,
      @Nullable String healthCheck,
      @DefaultValue("10s") Duration healthCheckInterval) {

    /** Here, so that a change with such a weight is refused before any bean sees it. */
    Instance {
      String effective = weight != null ? weight.toString() : metadata.get("weight");
      if (enabled && effective != null && ControlValue.parseWeight(effective) == 0) {
        throw new ConfigRefusal("mooring.registration.weight must be an integer of at least 1");
      }
    }
  }

  /**
   * @param name Name of the application's own directory of configuration. Defaults to
   *     spring.application.name.
   * @param watch Whether changes of the configuration reach the running application.
   */
  record Config(@Nullable String name, @DefaultValue("true") boolean watch) {}

  /** Returns a client with these settings. */
  MooringClient newClient() {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(endpoints)
            .namespace(namespace)
            .discoverMembers(discoverMembers)
            .timeout(timeout)
            .failoverTimeout(failoverTimeout)
            .sessionTtl(sessionTtl);
    if (username != null && password != null) {
      builder.user(username, password);
    } else if (username != null || password != null) {
      throw new IllegalArgumentException("set both mooring.username and mooring.password");
    }

    Tls trust =
        tls.caFile() == null ? Tls.systemTrust() : Tls.trusting(PemFiles.find(tls.caFile()));
    if (tls.certFile() != null && tls.keyFile() != null) {
      builder.tls(
          trust.withCertificate(PemFiles.find(tls.certFile()), PemFiles.find(tls.keyFile())));
    } else if (tls.certFile() != null || tls.keyFile() != null) {
      throw new IllegalArgumentException("set both mooring.tls.cert-file and mooring.tls.key-file");
    } else if (tls.caFile() != null) {
      builder.tls(trust);
    }
    return builder.build();
  }

  /** Leaves out the password. */
  @Override
  public String toString() {
    return "MooringProperties" + endpoints;
  }
}
