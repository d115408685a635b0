package io.github.risknet;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Runs the calls of shadow in the background. Those about one payment keep their order. */
final class ShadowQueue {
  private static final int LANES = 16;
  private static final int CAPACITY = 10_000;
  private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  final AtomicLong lost = new AtomicLong();
  private final List<ExecutorService> lanes = new ArrayList<>();
  private final Thread atExit = Threads.named("exit").newThread(this::finishAtExit);
  private int unfinished;

  ShadowQueue(boolean isUsed) {
    for (int i = 0; i < LANES; i++) {
      lanes.add(Threads.pool("shadow", 1, CAPACITY / LANES));
    }
    if (isUsed) {
      unlessExiting(() -> Runtime.getRuntime().addShutdownHook(atExit));
    }
  }

  private static void unlessExiting(Runnable changeHooks) {
    try {
      changeHooks.run();
    } catch (IllegalStateException expected) {
      // The program is ending already.
    }
  }

  boolean offer(Payment payment, Runnable call) {
    String id = payment == null ? "" : payment.transactionId();
    int hash = id.isEmpty() ? System.identityHashCode(payment) : id.hashCode();
    addUnfinished(1);
    try {
      lanes.get(Math.floorMod(hash, LANES)).execute(() -> run(call));
      return true;
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      addUnfinished(-1);
      countLoss(e instanceof Error ? e.toString() : "the queue is full or closed");
      return false;
    }
  }

  private void run(Runnable call) {
    try {
      call.run();
    } catch (RisknetException e) {
      countLoss(e.getMessage());
    } finally {
      addUnfinished(-1);
    }
  }

  private synchronized void addUnfinished(int calls) {
    unfinished += calls;
    notifyAll();
  }

  /** Logs the first, second, fourth loss and so on, so that an outage cannot flood the log. */
  void countLoss(String why) {
    long count = lost.incrementAndGet();
    if (Long.bitCount(count) == 1) {
      Risknet.LOG.warning("calls lost in shadow: " + count + "; the last because " + why);
    }
  }

  void close() {
    unlessExiting(() -> Runtime.getRuntime().removeShutdownHook(atExit));
    lanes.forEach(ExecutorService::shutdown);
    awaitUnfinished(Risknet.LOG::warning);
    for (ExecutorService lane : lanes) {
      int abandoned = lane.shutdownNow().size();
      lost.addAndGet(abandoned);
      addUnfinished(-abandoned);
    }
  }

  /** Leaves the queue open for other hooks, and uses no logger, which has a hook that ends it. */
  private void finishAtExit() {
    awaitUnfinished(warning -> System.err.println("risknet: " + warning));
  }

  private synchronized void awaitUnfinished(Consumer<String> warn) {
    long until = System.nanoTime() + CLOSE_NANOS;
    try {
      while (unfinished > 0 && until - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, until - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    long total = lost.get() + unfinished;
    if (total > 0) {
      warn.accept("calls lost in shadow in all: " + total + "; still waiting: " + unfinished);
    }
  }
}
