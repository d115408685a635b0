import io.github.risknet.Action;
import io.github.risknet.AlertPage;
import io.github.risknet.Mode;
import io.github.risknet.Outcome;
import io.github.risknet.Payment;
import io.github.risknet.Report;
import io.github.risknet.ReportStatus;
import io.github.risknet.Result;
import io.github.risknet.Risknet;
import io.github.risknet.RisknetException;
import io.github.risknet.TimedOutcome;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/** Lets the suite call the library for Java; see driver_test.go. */
class Driver {
  static Risknet risknet;

  public static void main(String[] args) {
    String onNoAnswer = System.getenv().getOrDefault("RISKNET_ON_NO_ANSWER", "step_up");
    risknet = Risknet.settings(Mode.valueOf(args[0].toUpperCase(Locale.ROOT)))
        .tls(Path.of(args[1]))
        .nodes(Arrays.copyOfRange(args, 2, args.length))
        .deadline(Duration.ofSeconds(2))
        .onNoAnswer(Action.valueOf(onNoAnswer.toUpperCase(Locale.ROOT)))
        .host(System.getenv("RISKNET_HOST"))
        .desk(System.getenv("RISKNET_DESK"), null)
        .open();
    if (risknet.mode() == Mode.SHADOW) {
      risknet.addListener((p, result) -> say(p.transactionId() + "/told " + describe(p, result)));
    }
    say("open");
    ExecutorService callers = Executors.newFixedThreadPool(50);
    for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String[] words = lines.nextLine().split(" ");
      callers.execute(() -> {
        try {
          say(words[0] + " " + run(words[0], words[1], words[2]));
        } catch (RuntimeException e) {
          say(words[0] + " thrown " + e);
        }
      });
    }
    callers.shutdown();
    risknet.close();
  }

  static void say(String line) {
    System.out.print(line + "\n"); // in one piece, because the log shares the pipe
  }

  static List<TimedOutcome> parseOutcomes(String list) {
    return Arrays.stream(list.split(",")).map(text -> {
      String[] parts = text.split("[:@]");
      Payment payment =
          Payment.of(parts[0]).amount(9900, "CNY").payee("merchant", parts[1]).payer("phone", parts[2]);
      Outcome outcome = Outcome.valueOf(parts[3].toUpperCase(Locale.ROOT));
      Instant time = parts.length > 4 ? Instant.ofEpochMilli(Long.parseLong(parts[4])) : null;
      return new TimedOutcome(parts[0].startsWith("refund") ? payment.refund() : payment, outcome, time);
    }).toList();
  }

  static List<Optional<RisknetException>> recordList(String list) {
    List<TimedOutcome> rows = parseOutcomes(list);
    if (list.contains("@")) {
      return risknet.recordTimedOutcomes(rows);
    }
    return risknet.recordOutcomes(rows.stream().map(row -> Map.entry(row.payment(), row.outcome())).toList());
  }

  static String run(String id, String verb, String argument) {
    Payment payment = Payment.of(id).amount(9900, "CNY").traceparent(System.getenv("TRACEPARENT"));
    switch (verb) {
      case "checks":
        return parseOutcomes(argument).stream()
            .map(row -> risknet.check(row.payment()).status().name().toLowerCase(Locale.ROOT))
            .collect(Collectors.joining(" "));
      case "outcomes":
        return recordList(argument).stream()
            .map(error -> error.map(RisknetException::code).orElse("ok"))
            .collect(Collectors.joining(" "));
      case "singly":
        TimedOutcome one = parseOutcomes(argument).getFirst();
        risknet.recordOutcome(one.payment(), one.outcome(), one.time());
        return "ok";
      case "outcome":
        risknet.recordOutcome(Payment.of(argument), Outcome.CHARGED_BACK);
        return "recorded";
      case "alerts":
        AlertPage page = risknet.alerts(argument.equals("-") ? "" : argument);
        return page.alerts().stream()
            .map(alert -> alert.transactionId().isEmpty() ? "no-id" : alert.transactionId())
            .reduce(page.cursor(), (a, b) -> a + " " + b);
      case "report":
        ReportStatus created = risknet.report(Report.of(id, 12).subject("merchant", argument));
        return created.outcome() + " " + risknet.reportStatus(id).state();
      case "lift":
        return risknet.lift(argument, "withdrawn").state();
      case "identify":
        payment = payment.payer("phone", "13800138000").payer("device", id).payer("ip", argument);
        Result asked = risknet.checkAsync(payment).join();
        risknet.recordIdentityCheck(payment, asked, true);
        return (asked.action() + " " + risknet.check(payment).action()).toLowerCase(Locale.ROOT);
      case "payers":
        for (String phone : new String[] {"13906010001", "13906010002"}) {
          Payment attempt = payment.payee("merchant", argument).payer("phone", phone);
          risknet.check(attempt);
          risknet.recordOutcome(attempt, Outcome.DECLINED);
        }
        return "recorded";
      case "refund":
        payment = payment.payee("merchant", argument).refund();
        risknet.recordOutcome(payment, Outcome.DECLINED);
        return describe(payment, risknet.check(payment));
      case "marks":
        Result r = risknet.check(payment.payee("merchant", argument));
        return String.format("%s %s %s %s %s %s", r.action(), r.brakedRules(), r.ownRules(),
            r.networkAdvice().orElse(null), r.shadow(), r.isOwnControlsOld()).toLowerCase(Locale.ROOT);
      default:
        payment = payment.payee("merchant", argument);
        return describe(payment, risknet.check(payment));
    }
  }

  static String describe(Payment payment, Result r) {
    return String.format("%s %s %s %s %s %s %s", r.action(), r.advice(), r.status(), r.isStale(),
        r.decisionId(), r, payment).toLowerCase(Locale.ROOT);
  }
}
