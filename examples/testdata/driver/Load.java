import io.github.risknet.Action;
import io.github.risknet.Mode;
import io.github.risknet.Payment;
import io.github.risknet.Risknet;
import java.io.File;
import java.nio.file.Paths;
import java.util.concurrent.atomic.AtomicLong;

/** Checks distinct payments with 50 threads and the default settings; see load_test.go. */
class Load {
  static final AtomicLong begun = new AtomicLong();
  static final AtomicLong failed = new AtomicLong();

  public static void main(String[] args) throws InterruptedException {
    Risknet risknet =
        Risknet.settings(Mode.ENFORCE).tls(Paths.get(args[0])).nodes(args[1], args[2]).open();
    for (int i = 0; i < 50; i++) {
      new Thread(() -> checkForEver(risknet)).start();
    }
    for (int i = 0; i < 8; i++) {
      Thread.sleep(10_000);
      int files = new File("/proc/self/fd").list().length;
      System.out.println(begun + " " + failed + " " + Thread.activeCount() + " " + files);
    }
    System.exit(0);
  }

  static void checkForEver(Risknet risknet) {
    while (true) {
      long number = begun.incrementAndGet();
      Payment payment = Payment.of("T-" + number)
          .amount(9900, "CNY")
          .payer("phone", Long.toString(13_800_000_000L + number))
          .payee("merchant", "0102/" + (100_000 + number % 100_000));
      if (risknet.check(payment).action() != Action.ALLOW) {
        failed.incrementAndGet();
      }
    }
  }
}
