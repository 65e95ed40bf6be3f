package io.mooring;

import io.mooring.config.CommandLineParser;
import io.mooring.net.vertx.VertxContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link MooringMember} for as long as the verticle is deployed. The member still uses its
 * own event loops.
 *
 * <pre>{@code
 * JsonObject settings = JsonObject.of("data-dir", "data", "storage-engine", "rocksdb");
 * vertx.deployVerticle(new MooringVerticle(), new DeploymentOptions().setConfig(settings));
 * }</pre>
 *
 * <p>The configuration keys are the names of the server's {@linkplain MemberBuilder#set flags},
 * without the leading dashes. A list may be given as a JSON array, and name-value pairs, such as
 * those of {@code engine-option} and {@code initial-cluster}, as a JSON object.
 *
 * <p>The deployment succeeds once the member is ready to serve, which requires a quorum. It fails
 * with an {@link IllegalArgumentException} that names an invalid setting, or with a {@link
 * MemberException}. Undeploying {@linkplain MooringMember#close closes} the member, and closing
 * Vert.x also cancels a startup in progress.
 */
public final class MooringVerticle extends VerticleBase {

  private final MemberBuilder base;
  private volatile @Nullable MooringMember member;

  /** Creates a verticle with the defaults of {@link MooringMember#builder}. */
  public MooringVerticle() {
    this(MooringMember.builder());
  }

  /**
   * Creates a verticle from a builder, for settings that are not flags, such as the memory budget
   * and {@link MemberBuilder#onFatal}.
   *
   * @param base the base settings, which are copied. The deployment configuration takes precedence
   *     over their flags
   */
  public MooringVerticle(MemberBuilder base) {
    this.base = base.copy();
  }

  /**
   * Returns the member. May be called on any thread.
   *
   * @return the member that the deployment started
   * @throws IllegalStateException if the deployment has not succeeded yet
   */
  public MooringMember member() {
    MooringMember started = member;
    if (started == null) {
      throw new IllegalStateException("the verticle has not been deployed");
    }
    return started;
  }

  @Override
  public Future<?> start() {
    // Validating the settings reads files.
    return vertx.executeBlocking(this::settings).compose(this::startMember);
  }

  private Future<MooringMember> startMember(MemberConfig settings) {
    CompletableFuture<MooringMember> starting = MooringMember.startAsync(settings);
    var _ = new VertxContext(context).whenClosed().thenRun(() -> abandon(starting));
    return Future.fromCompletionStage(starting, context).map(started -> member = started);
  }

  /**
   * Closes the member if the verticle is undeployed while still starting, because Vert.x does not
   * call {@link #stop} in that case.
   */
  private static void abandon(CompletableFuture<MooringMember> starting) {
    starting.cancel(false);
    if (!starting.isCompletedExceptionally() && starting.join().isRunning()) {
      new Thread(starting.join()::close, "mooring-undeploy").start();
    }
  }

  @Override
  public Future<?> stop() {
    return vertx.executeBlocking(Executors.callable(member()::close));
  }

  private MemberConfig settings() {
    MemberBuilder builder = base.copy();
    for (Map.Entry<String, Object> setting : config()) {
      String flag = setting.getKey();
      builder.set(flag, CommandLineParser.joinItems(flag, items(flag, setting.getValue())));
    }
    return builder.build();
  }

  private static List<String> items(String flag, @Nullable Object value) {
    if (value instanceof JsonObject pairs) {
      return pairs.stream().map(pair -> pair.getKey() + "=" + text(flag, pair.getValue())).toList();
    }
    if (value instanceof JsonArray list) {
      return list.stream().map(item -> text(flag, item)).toList();
    }
    return List.of(text(flag, value));
  }

  private static String text(String flag, @Nullable Object value) {
    if (value == null || value instanceof JsonObject || value instanceof JsonArray) {
      throw new IllegalArgumentException(
          flag + ": a value must be a string, a number or a boolean");
    }
    return value.toString();
  }
}
