package io.mooring.cli.cert;

import io.mooring.base.StartupException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.net.tls.TlsException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring cert} commands, which operate on a {@link CertDirectory}. */
@CommandLine.Command(
    name = "cert",
    description = {
      "Create and renew TLS certificates.",
      "",
      "Prints the flags needed to use the certificates. Only renew overwrites existing files."
    },
    subcommands = {CertCommand.Member.class, CertCommand.Client.class, CertCommand.Renew.class})
public final class CertCommand {

  private static final int MAX_DAYS = 3_650;

  /** Creates the CAs and member certificates for 127.0.0.1, and returns the member's directory. */
  public static Path createForLoopback(Path root) {
    CertDirectory directory = new CertDirectory(root, root.resolve(CertDirectory.AUTHORITY));
    Map<String, List<String>> member = Map.of("loopback", List.of("127.0.0.1"));
    PrintStream silent =
        new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    try {
      new CertIssuer(directory, member, Instant.now(), Duration.ofDays(MAX_DAYS), silent)
          .issueMemberCertificates();
    } catch (IOException e) {
      throw new StartupException("cannot create certificates in " + root + ": " + e);
    }
    return directory.member("loopback");
  }

  /** The options and error handling that the subcommands share. */
  abstract static class Action implements Command {

    @Option(
        names = "--dir",
        paramLabel = "DIRECTORY",
        description = "Directory for certificates and keys (default: certs)")
    private Path root = Path.of("certs");

    @Option(
        names = "--ca-dir",
        paramLabel = "DIRECTORY",
        description = "Directory for the CA keys (default: authority, under --dir)")
    private @Nullable Path cas;

    @Option(
        names = "--days",
        paramLabel = "N",
        description = "Certificate validity in days, from 1 to " + MAX_DAYS + " (default: 365)")
    private String days = "365";

    abstract void run(
        CertDirectory directory, Instant now, Duration validity, Invocation invocation)
        throws IOException;

    @Override
    public int run(Invocation invocation) {
      CertDirectory directory =
          new CertDirectory(root, cas == null ? root.resolve(CertDirectory.AUTHORITY) : cas);
      Duration validity = Duration.ofDays(OptionValues.number("days", days, 1, MAX_DAYS));
      try {
        run(directory, invocation.clock().instant(), validity, invocation);
        return 0;
      } catch (IOException e) {
        throw new StartupException("cert: " + e);
      } catch (TlsException e) {
        throw new StartupException("cert: " + e.value() + ": " + e.problem());
      }
    }
  }

  @CommandLine.Command(
      name = "member",
      description = {
        "Create server and peer certificates for members.",
        "",
        "The first run also creates the certificate authorities (CAs) that sign them."
      })
  static final class Member extends Action {

    @Parameters(
        arity = "1..*",
        paramLabel = "NAME=HOST[,HOST...]",
        description =
            "Member name, and the host names, wildcards (*.DOMAIN) or IP addresses it is reached"
                + " at")
    private List<String> members = new ArrayList<>();

    @Override
    void run(CertDirectory directory, Instant now, Duration validity, Invocation invocation)
        throws IOException {
      new CertIssuer(directory, parseSubjects(members, true), now, validity, invocation.out())
          .issueMemberCertificates();
    }
  }

  @CommandLine.Command(name = "client", description = "Create client certificates.")
  static final class Client extends Action {

    @Parameters(
        arity = "1..*",
        paramLabel = "NAME",
        description = "Client name, which --client-cert-auth uses as the user name")
    private List<String> names = new ArrayList<>();

    @Option(
        names = "--new-ca",
        description = "Create the client CA if no member certificates exist yet")
    private boolean newCa;

    @Override
    void run(CertDirectory directory, Instant now, Duration validity, Invocation invocation)
        throws IOException {
      if (newCa && directory.hasCa(CertDirectory.CLIENT_CA)) {
        invocation.noteIgnored(
            "--new-ca", "the CA in " + directory.caDirectory() + " already exists and is used");
      }
      new CertIssuer(directory, parseSubjects(names, false), now, validity, invocation.out())
          .issueClientCertificates(newCa);
    }
  }

  @CommandLine.Command(
      name = "renew",
      description = "Renew certificates, keeping their private keys.")
  static final class Renew extends Action {

    @Parameters(paramLabel = "NAME", description = "Member or client name (default: all)")
    private List<String> names = new ArrayList<>();

    @Override
    void run(CertDirectory directory, Instant now, Duration validity, Invocation invocation)
        throws IOException {
      new CertRenewal(directory, now, validity)
          .run(parseSubjects(names, false).keySet(), invocation.out());
    }
  }

  /** Parses the arguments into a map from name to hosts. Only members have hosts. */
  private static Map<String, List<String>> parseSubjects(List<String> words, boolean forMembers) {
    Map<String, List<String>> subjects = new LinkedHashMap<>();
    for (String word : words) {
      int equals = word.indexOf('=');
      String name = equals < 0 ? word : word.substring(0, equals);
      if (!name.matches("[\\w.@-]*\\w[\\w.@-]*")
          || name.equals(CertDirectory.AUTHORITY)
          || name.equals(CertDirectory.CLIENTS)) {
        throw UsageException.invalid(
            "cert",
            name,
            "must contain only letters, digits and -_.@, and must not be authority or clients");
      }
      if (forMembers == equals < 0) {
        throw UsageException.invalid(
            "cert",
            word,
            forMembers ? "must be NAME=HOST[,HOST...]" : "must be a name without hosts");
      }
      if (subjects.put(name, forMembers ? parseHosts(word.substring(equals + 1)) : List.of())
          != null) {
        throw UsageException.invalid("cert", name, "is specified more than once");
      }
    }
    return subjects;
  }

  private static List<String> parseHosts(String text) {
    List<String> hosts = List.of(text.split(",", -1));
    for (String host : hosts) {
      if (!host.matches("(\\*\\.)?[\\w.-]+|[0-9a-fA-F:.]+")) {
        throw UsageException.invalid(
            "cert", host, "must be a host name, *.DOMAIN or an IP address");
      }
    }
    return hosts;
  }
}
