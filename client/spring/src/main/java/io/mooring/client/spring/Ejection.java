package io.mooring.client.spring;

import io.mooring.client.spring.internal.SpringInstance;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.LoadBalancerLifecycle;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.util.StringUtils;

/**
 * Temporarily ejects an instance when a load-balanced call fails to connect to it. A killed
 * instance stays in the registry until its lease expires, and ejection keeps retries and later
 * calls away from it.
 *
 * <p>The ejection is recorded on the instance object, so the next change to the service's instance
 * list clears it.
 */
final class Ejection implements LoadBalancerLifecycle<Object, Object, ServiceInstance> {
  /** Bounds the search, because a cause chain may be circular. */
  private static final int MAX_CAUSES = 16;

  private final Duration ejectionTime;

  Ejection(Duration ejectionTime) {
    this.ejectionTime = ejectionTime;
  }

  /** Removes the ejected instances from the list, unless that would leave it empty. */
  static List<ServiceInstance> filter(List<ServiceInstance> all) {
    if (all.stream().noneMatch(Ejection::isEjected)) {
      return all;
    }
    List<ServiceInstance> remaining =
        all.stream().filter(instance -> !isEjected(instance)).toList();
    return remaining.isEmpty() ? all : remaining;
  }

  @Override
  public void onComplete(CompletionContext<Object, ServiceInstance, Object> call) {
    Response<ServiceInstance> choice = call.getLoadBalancerResponse();
    if (couldNotConnect(call.getThrowable())
        && choice != null
        && choice.getServer() instanceof SpringInstance instance) {
      instance.eject(ejectionTime);
    }
  }

  @Override
  public void onStart(Request<Object> request) {}

  @Override
  public void onStartRequest(Request<Object> request, Response<ServiceInstance> choice) {}

  private static boolean isEjected(ServiceInstance instance) {
    return instance instanceof SpringInstance ours && ours.ejected();
  }

  private static boolean couldNotConnect(@Nullable Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(it ->
            it instanceof ConnectException
                || it instanceof NoRouteToHostException
                || it instanceof UnknownHostException
                || isConnectTimeout(it));
  }

  /**
   * {@code HttpURLConnection}, Apache HttpClient, Jetty and OkHttp throw the same class for connect
   * and read timeouts. Only the message tells them apart: "Connect timed out", "Connect to HOST
   * failed" or "Connect Timeout".
   */
  private static boolean isConnectTimeout(Throwable failure) {
    return failure instanceof SocketTimeoutException
        && StringUtils.startsWithIgnoreCase(failure.getMessage(), "connect ");
  }
}
