package io.github.risknet;

import com.google.gson.JsonObject;
import java.nio.file.Paths;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Piles up checks until one is answered, and then sends one at a time: Burst TLS NODE. */
public final class Burst {
  public static void main(String[] args) throws InterruptedException {
    Tls tls = new Tls(Risknet.settings(Mode.ENFORCE).tls(Paths.get(args[0])), false);
    Pool pool = new Pool(args[1], tls, Duration.ofSeconds(2));
    Request check = new Request("Checks/Check", new JsonObject());
    Duration timeout = Duration.ofMinutes(10);
    CountDownLatch answered = new CountDownLatch(1);
    while (!answered.await(20, TimeUnit.MILLISECONDS)) {
      pool.send(check, System.nanoTime() + timeout.toNanos()).thenRun(answered::countDown);
    }
    while (true) {
      pool.send(check, System.nanoTime() + timeout.toNanos()).exceptionally(e -> null).join();
      Thread.sleep(10);
    }
  }
}
