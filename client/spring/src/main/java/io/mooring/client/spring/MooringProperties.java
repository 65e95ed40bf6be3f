package io.mooring.client.spring;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.Tls;
import io.mooring.client.internal.AdapterFormat;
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
 * @param endpoints Members to connect to initially, each as host:port or a URL.
 * @param namespace Namespace in which the application registers, discovers services and reads its
 *     configuration.
 * @param region Region in which the application runs. Defaults to the region of the first endpoint
 *     that it reaches.
 * @param allRegions Whether to discover and call the instances of every region, even while some are
 *     up in the application's own.
 * @param discoverMembers Whether to also use the URLs that the members advertise.
 * @param followAnyCluster Whether to switch to any cluster at the endpoints once the first one is
 *     gone, instead of only to a restore at the same addresses.
 * @param timeout Timeout for each call, for registration, and for the first lookup of a service.
 * @param failoverTimeout How long a member may be unresponsive before the client fails over.
 * @param sessionTtl How long an instance stays registered after its application crashes.
 * @param ejectionTime How long the load balancer skips an instance after failing to connect to it.
 *     Set to 0 to disable.
 * @param username Username for authentication.
 * @param password Password for authentication.
 * @param tls TLS files in PEM format, each given as a path or a classpath: location.
 * @param registration How this application appears in the registry.
 * @param config How spring.config.import=mooring: reads the configuration.
 */
@ConfigurationProperties("mooring")
record MooringProperties(
    @DefaultValue("localhost:2379") List<String> endpoints,
    @DefaultValue("default") String namespace,
    @Nullable String region,
    @DefaultValue("false") boolean allRegions,
    @DefaultValue("true") boolean discoverMembers,
    @DefaultValue("false") boolean followAnyCluster,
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
   * @param caFile CA certificates to trust instead of the JVM's default trust store.
   * @param certFile Client certificate for mutual TLS.
   * @param keyFile Private key of the client certificate.
   */
  record TlsFiles(@Nullable String caFile, @Nullable String certFile, @Nullable String keyFile) {
    /** Treats an empty value, such as the result of {@code ${CA_FILE:}}, as unset. */
    TlsFiles {
      caFile = StringUtils.hasText(caFile) ? caFile : null;
      certFile = StringUtils.hasText(certFile) ? certFile : null;
      keyFile = StringUtils.hasText(keyFile) ? keyFile : null;
    }
  }

  /**
   * @param enabled Whether to register this application.
   * @param failFast Whether startup fails if the application cannot register. If false, the
   *     application starts and keeps retrying in the background, as it always does with a
   *     partitioned read replica.
   * @param readinessInterval Interval between checks of the Actuator "readiness" health group. Set
   *     to 0 to disable.
   * @param name Service name. Defaults to spring.application.name.
   * @param id Instance ID. Defaults to host:port.
   * @param host Host to advertise. Defaults to server.address, or to the machine's first
   *     non-loopback address.
   * @param port Port to advertise. Defaults to the web server's port.
   * @param scheme URL scheme to advertise. Defaults to https if server.ssl is set, otherwise to
   *     http.
   * @param endpoints Additional endpoints, as URLs such as grpc://10.0.0.7:9090.
   * @param version Version of the application.
   * @param weight Relative share of traffic that this instance receives. Defaults to 100.
   * @param zone Zone of this instance. Defaults to spring.cloud.loadbalancer.zone.
   * @param metadata Additional instance metadata.
   * @param healthCheck Health check that the members probe: a URL, or a path such as
   *     /actuator/health/readiness, which is resolved against the port, context path and Actuator
   *     base path. The instance is marked as down while the check fails.
   * @param healthCheckInterval Interval between health check probes.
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

    /**
     * Validates the weight during binding, so that an invalid change is rejected before any bean
     * sees it.
     */
    Instance {
      String effective = weight != null ? weight.toString() : metadata.get("weight");
      if (enabled && effective != null && !AdapterFormat.isWeight(effective)) {
        throw new ConfigRejection("mooring.registration.weight must be an integer of at least 1");
      }
    }
  }

  /**
   * @param name Name of the application's configuration directory. Defaults to
   *     spring.application.name.
   * @param watch Whether to apply configuration changes to the running application.
   */
  record Config(@Nullable String name, @DefaultValue("true") boolean watch) {}

  /**
   * Creates a client.
   *
   * @param service if not null, the client keeps its exactly-once markers in this service's own
   *     directory, which is the only one that the service's role may write
   */
  MooringClient newClient(@Nullable String service) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(endpoints)
            .namespace(namespace)
            .discoverMembers(discoverMembers)
            .followAnyCluster(followAnyCluster)
            .timeout(timeout)
            .failoverTimeout(failoverTimeout)
            .sessionTtl(sessionTtl);
    if (region != null && !region.isEmpty()) {
      builder.region(region);
    }
    if (service != null) {
      builder.exactlyOncePrefix(AdapterFormat.markerPrefix(namespace, service));
    }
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

  /** Omits the password. */
  @Override
  public String toString() {
    return "MooringProperties" + endpoints;
  }
}
