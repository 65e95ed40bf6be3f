package io.mooring.it.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Tools;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.logging.Level;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/** Headless Chromium. Elements are named by CSS selectors, and every step waits for its element. */
final class Browser implements AutoCloseable {

  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final int DESKTOP = 1360;
  private static final int PHONE = 375;

  private static final String FIND_BUTTON =
      """
      const scope = [...document.querySelectorAll('dialog[open]')].pop() ?? document;
      return [...scope.querySelectorAll('button, a')].find(b => !b.disabled && b.checkVisibility()
          && [b.innerText.trim(), b.ariaLabel].includes(arguments[0]));
      """;

  private static final String RUN_AXE =
      """
      document.getAnimations().forEach(a => a.cancel());
      const runOnly = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'];
      // To preload style sheets, axe would copy them into the page, against the CSP.
      const {violations} = await axe.run({runOnly, preload: false});
      return violations.flatMap(v => v.nodes.map(n => `${v.id}: ${n.html} ${n.failureSummary}`));
      """;

  private static final String INTERCEPT =
      """
      const [path, fault] = arguments;
      const real = fetch;
      const released = new Promise(done => window.release = () => { window.fetch = real; done(); });
      window.held = 0;
      window.fetch = async (url, options) => {
        const response = await real(url, options);
        if (!url.pathname.endsWith(path)) return response;
        if (fault === 'lose one') release();
        if (fault !== 'hold') throw new TypeError('Failed to fetch');
        window.held++;
        await released;
        return response;
      };
      """;

  /** A name for loopback. The browser treats it as any site without TLS, unlike localhost. */
  static final String SITE = "console.test";

  /** Debian's, so that Selenium downloads none. */
  record Programs(Path chromium, Path driver) {

    /** Skips the test if one is missing. */
    static Programs find() {
      return new Programs(
          Tools.need("chromium", "chromium"), Tools.need("chromedriver", "chromium-driver"));
    }
  }

  private final ChromeDriver driver;
  private boolean requestsMayFail;

  Browser(Programs programs) {
    ChromeOptions options =
        new ChromeOptions()
            .setBinary(programs.chromium().toFile())
            .addArguments("--headless=new", "--disable-gpu", "--disable-dev-shm-usage")
            .addArguments("--disable-background-networking", "--disable-component-update")
            .addArguments("--no-proxy-server", "--host-resolver-rules=MAP " + SITE + " 127.0.0.1");
    if ("root".equals(System.getProperty("user.name"))) {
      options.addArguments("--no-sandbox"); // Chromium's sandbox does not start as root
    }
    options.setAcceptInsecureCerts(true);
    options.setCapability("goog:loggingPrefs", Map.of(LogType.BROWSER, "ALL"));
    driver =
        new ChromeDriver(
            new ChromeDriverService.Builder()
                .usingDriverExecutable(programs.driver().toFile())
                .usingPort(Tools.freePort())
                .build(),
            options);
    resize(DESKTOP);
  }

  /**
   * Loads a page anew.
   *
   * @param url the client URL of a member
   * @param link such as {@code keys?key=a}
   */
  void open(String url, String link) {
    visit(url + "/console/#/" + link);
  }

  void visit(String url) {
    driver.get("about:blank");
    driver.get(url);
  }

  /** Logs in as a user whose password is the name. */
  void logIn(String user) {
    type("[name=username]", user);
    type("[name=password]", user + Keys.ENTER);
    awaitGone("mc-login");
  }

  WebElement find(String css) {
    return await(css).until(() -> driver.findElement(By.cssSelector(css)), Objects::nonNull);
  }

  void click(String css) {
    await(css).untilAsserted(() -> driver.findElement(By.cssSelector(css)).click());
  }

  /** Clicks the button or link with this text or label; in the dialog, if one is open. */
  void press(String name) {
    withButton(name, WebElement::click);
  }

  /** Sends only the second click of a double-click, to a button that the first one revealed. */
  void secondClickOn(String name) {
    withButton(
        name,
        button ->
            script(
                "arguments[0].dispatchEvent(new MouseEvent('click',"
                    + " {detail: 2, bubbles: true, cancelable: true}))",
                button));
  }

  void doubleClick(String name) {
    withButton(name, button -> new Actions(driver).doubleClick(button).perform());
  }

  private void withButton(String name, Consumer<WebElement> action) {
    await(name)
        .untilAsserted(() -> {
          Object button = script(FIND_BUTTON, name);
          assertThat(button).as("the button %s in: %s", name, text("body")).isNotNull();
          action.accept((WebElement) button);
        });
  }

  /** Replaces the content of a field, key by key. */
  void type(String css, String text) {
    await(css)
        .untilAsserted(() ->
            driver
                .findElement(By.cssSelector(css))
                .sendKeys(Keys.chord(Keys.CONTROL, "a"), Keys.BACK_SPACE, text));
  }

  /** Presses keys wherever the focus is. */
  void keys(CharSequence... keys) {
    driver.switchTo().activeElement().sendKeys(keys);
  }

  /** Returns the visible text of all matching elements, with plain spaces for no-break ones. */
  String text(String css) {
    String all =
        "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join('\\n')";
    return String.valueOf(script(all, css)).replace('\u00a0', ' ');
  }

  void awaitText(String css, String... texts) {
    await(css).untilAsserted(() -> assertThat(text(css)).contains(texts));
  }

  void awaitNoText(String css, String text) {
    await(css).untilAsserted(() -> assertThat(text(css)).doesNotContain(text));
  }

  void awaitGone(String css) {
    await(css + " is gone").until(() -> driver.findElements(By.cssSelector(css)).isEmpty());
  }

  long count(String css) {
    return driver.findElements(By.cssSelector(css)).size();
  }

  /** Lets requests to a path reach the member, but delays their responses until released. */
  void holdResponses(String path) {
    script(INTERCEPT, path, "hold");
  }

  void awaitHeldResponse() {
    await("a held response").until(() -> script("return held > 0").equals(true));
  }

  /** Delivers the held responses, and returns their number. */
  long releaseResponses() {
    return (Long) script("release(); return held");
  }

  /** Lets the next request to a path reach the member, and then fails it as a lost connection. */
  void loseResponse(String path) {
    script(INTERCEPT, path, "lose one");
  }

  /** Like {@link #loseResponse}, for every request until {@link #releaseResponses}. */
  void loseResponses(String path) {
    script(INTERCEPT, path, "lose all");
  }

  /** Runs the body of a function in the page, and waits for the promise if it returns one. */
  Object script(String body, Object... arguments) {
    return driver.executeScript(body, arguments);
  }

  /**
   * Checks the page as it is for WCAG AA: light on a desktop, and dark on a phone that it must fit.
   */
  void checkAccessibility() {
    if (!Boolean.TRUE.equals(script("return 'axe' in window"))) {
      driver.executeCdpCommand("Runtime.evaluate", Map.of("expression", axe()));
    }
    try {
      // An animation that runs while the theme changes would mix the colors of both.
      prefer("light", "reduce");
      assertThat((List<?>) script(RUN_AXE)).as("light, on a desktop").isEmpty();
      prefer("dark", "reduce");
      resize(PHONE);
      await("the page fits a phone")
          .until(() ->
              script("return document.documentElement.scrollWidth <= innerWidth").equals(true));
      assertThat((List<?>) script(RUN_AXE)).as("dark, on a phone").isEmpty();
    } finally {
      prefer("light", "no-preference");
      resize(DESKTOP);
    }
  }

  /** Lets the browser save downloads, in a directory. */
  void downloadTo(Path directory) {
    driver.executeCdpCommand(
        "Browser.setDownloadBehavior",
        Map.of("behavior", "allow", "downloadPath", directory.toString()));
  }

  /** Lets this test have refused requests and lost connections, which Chromium logs as errors. */
  void allowFailedRequests() {
    requestsMayFail = true;
  }

  /**
   * Leaves the page, and fails if the browser has logged an error such as a violation of the CSP.
   */
  void endTest() {
    script("if (location.host) { sessionStorage.clear(); localStorage.clear(); }");
    driver.get("about:blank");
    List<String> errors =
        driver.manage().logs().get(LogType.BROWSER).getAll().stream()
            .filter(entry -> entry.getLevel().intValue() >= Level.SEVERE.intValue())
            .map(LogEntry::getMessage)
            .filter(message -> !(requestsMayFail && isFailedCall(message)))
            .toList();
    requestsMayFail = false;
    assertThat(errors).as("errors in the browser's console").isEmpty();
  }

  /** A missing file of the console is never allowed. */
  private static boolean isFailedCall(String message) {
    return message.contains("Failed to load resource")
        && !message.matches("\\S+\\.(js|css|svg) .*status of 404.*");
  }

  private void resize(int width) {
    driver.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", 900, "deviceScaleFactor", 1, "mobile", false));
  }

  private void prefer(String theme, String motion) {
    driver.executeCdpCommand(
        "Emulation.setEmulatedMedia",
        Map.of(
            "features",
            List.of(
                Map.of("name", "prefers-color-scheme", "value", theme),
                Map.of("name", "prefers-reduced-motion", "value", motion))));
  }

  private static String axe() {
    try (InputStream source = Browser.class.getResourceAsStream("/axe.min.js")) {
      return new String(Objects.requireNonNull(source).readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** An element may be absent, hidden or replaced at the moment when a step is tried. */
  private static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(40))
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .ignoreExceptionsInstanceOf(WebDriverException.class);
  }

  @Override
  public void close() {
    driver.quit();
  }
}
