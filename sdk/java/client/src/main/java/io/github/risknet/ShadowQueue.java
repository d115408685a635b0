package io.github.risknet;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Runs the calls of shadow in the background. Those about one payment keep their order. */
final class ShadowQueue {
  private static final int LANES = 16;
  private static final int CAPACITY = 10_000;
  private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  final AtomicLong lost = new AtomicLong();
  private final List<ExecutorService> lanes = new ArrayList<>();

  ShadowQueue() {
    for (int i = 0; i < LANES; i++) {
      lanes.add(Threads.pool("shadow", 1, CAPACITY / LANES));
    }
  }

  boolean offer(Payment payment, Runnable call) {
    String id = payment.transactionId();
    int hash = id.isEmpty() ? payment.hashCode() : id.hashCode();
    try {
      lanes.get(Math.floorMod(hash, LANES)).execute(() -> run(call));
      return true;
    } catch (RejectedExecutionException e) {
      countLoss("the queue is full or closed");
      return false;
    }
  }

  private void run(Runnable call) {
    try {
      call.run();
    } catch (RisknetException e) {
      countLoss(e.getMessage());
    }
  }

  /** Logs the first, second, fourth loss and so on, so that an outage cannot flood the log. */
  void countLoss(String why) {
    long count = lost.incrementAndGet();
    if (Long.bitCount(count) == 1) {
      Risknet.LOG.warning("calls lost in shadow: " + count + "; the last because " + why);
    }
  }

  void close() {
    lanes.forEach(ExecutorService::shutdown);
    long until = System.nanoTime() + CLOSE_NANOS;
    try {
      for (ExecutorService lane : lanes) {
        lane.awaitTermination(until - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    lanes.forEach(lane -> lost.addAndGet(lane.shutdownNow().size()));
  }
}
