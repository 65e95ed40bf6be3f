package io.mooring.testkit.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testkit.internal.server.PrivateProperties;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class PropertyRedirectTest {

  private static final String NAME = "mooring.redirected";

  /** Reads a property in several ways. Its branch requires a stack map. */
  public static final class Reader implements Supplier<List<Object>> {
    @Override
    public List<Object> get() {
      UnaryOperator<String> reference = System::getProperty;
      return List.of(
          System.getProperty(NAME, "missing"),
          String.valueOf(reference.apply(NAME)),
          Integer.getInteger(NAME, 0) > 0 ? "positive" : "zero");
    }
  }

  @Test
  void callsAndMethodReferencesUseThePrivateProperties()
      throws IOException, ReflectiveOperationException {
    byte[] rewritten;
    try (InputStream in = Reader.class.getResourceAsStream("PropertyRedirectTest$Reader.class")) {
      rewritten = PropertyRedirect.apply(in.readAllBytes());
    }
    Class<?> type = MethodHandles.lookup().defineHiddenClass(rewritten, true).lookupClass();
    Supplier<?> reader = (Supplier<?>) type.getConstructor().newInstance();
    PrivateProperties.setProperty(NAME, "7");

    assertThat(reader.get()).isEqualTo(List.of("7", "7", "positive"));
    assertThat(new Reader().get()).containsExactly("missing", "null", "zero");
  }
}
