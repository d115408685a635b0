// Asks risknet before each authorization. LIB has the jars of sdk/java/client and its dependencies.
//
//     echo T-1 9900 0102/4711 | java -cp 'LIB/*' Check.java TLS NODE [NODE]
//
// TLS is a directory with ca.pem, tls.pem and tls.key. NODE is the address of a node of your
// institution (listen.http). Each line of the input is a payment: transaction id, amount in fen,
// merchant. With RISKNET_MODE=shadow, your own system decides. See docs/integrate/java.md.

import io.github.risknet.Action;
import io.github.risknet.Mode;
import io.github.risknet.Payment;
import io.github.risknet.Result;
import io.github.risknet.Risknet;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Locale;
import java.util.Scanner;

class Check {
  public static void main(String[] args) {
    String chosen = System.getenv().getOrDefault("RISKNET_MODE", "enforce");
    Mode mode = Mode.valueOf(chosen.toUpperCase(Locale.ROOT));
    String[] nodes = Arrays.copyOfRange(args, 1, args.length);
    try (Risknet risknet = Risknet.settings(mode).nodes(nodes).tls(Paths.get(args[0])).open()) {
      risknet.addListener(Check::logAdvice);
      for (Scanner in = new Scanner(System.in); in.hasNext(); ) {
        Payment payment = Payment.of(in.next())
            .amount(in.nextLong(), "CNY")
            .payee("merchant", in.next());
        System.out.println(payment.transactionId() + ": " + describe(risknet.check(payment)));
      }
    }
  }

  static void logAdvice(Payment payment, Result result) {
    if (result.action() == Action.OWN_SYSTEM_DECIDES) {
      System.out.println(payment.transactionId() + " would get " + word(result.advice()));
    }
  }

  static String describe(Result result) {
    if (result.action() == Action.OWN_SYSTEM_DECIDES) {
      return "your own system decides";
    }
    String text = word(result.action());
    if (result.status() != Result.Status.ANSWERED) {
      return text + ", because " + result.problem();
    }
    text += ", response code " + result.responseCode() + ", decision " + result.decisionId();
    if (result.settlement().isPresent()) { // even beside ALLOW
      text += "; the payee's money: " + word(result.settlement().get());
    }
    if (!result.payerWarning(Locale.ENGLISH).isEmpty()) {
      text += "; tell the payer: " + result.payerWarning(Locale.ENGLISH);
    }
    return result.isStale() ? text + "; the node has lost touch with the others" : text;
  }

  static String word(Action action) {
    return action.name().toLowerCase(Locale.ROOT);
  }
}
