package io.github.risknet;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A node and its state. Checks make the state worse, and probes in the background mend it. */
final class Node {
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(4);
  private static final long TICK_MILLIS = 250;
  private static final int TICKS_WHILE_READY = 8;

  final Pool pool;
  private final long slowNanos;
  private final Thread prober;
  private final CompletableFuture<NodeState> firstProbe = new CompletableFuture<>();
  private volatile NodeState state = NodeState.READY;
  private volatile boolean isOutdated; // it decides from its last good copy

  Node(Pool pool, long slowNanos) {
    this.pool = pool;
    this.slowNanos = slowNanos;
    prober = Threads.named("probe").newThread(this::probeUntilClosed);
  }

  CompletableFuture<NodeState> start() {
    prober.start();
    return firstProbe;
  }

  NodeState state() {
    return state;
  }

  /** Orders the nodes by state, and puts the current nodes of each state first. */
  int rank() {
    return 2 * state.ordinal() + (isOutdated ? 1 : 0);
  }

  /** Reports whether the state was better until now. */
  synchronized boolean demote(NodeState to) {
    boolean isWorse = to.compareTo(state) > 0;
    if (isWorse) {
      state = to;
    }
    return isWorse;
  }

  void close() {
    prober.interrupt();
    pool.close();
  }

  private void probeUntilClosed() {
    try {
      for (long tick = 0; ; tick++) {
        if (state != NodeState.READY || tick % TICKS_WHILE_READY == 0) {
          probe();
          firstProbe.complete(state);
        }
        Thread.sleep(TICK_MILLIS);
      }
    } catch (InterruptedException expected) {
      // The client is closed.
    }
  }

  private void probe() {
    NodeState before = state;
    long began = System.nanoTime();
    try {
      JsonObject probe = pool.call(Request.PROBE, PROBE_TIMEOUT);
      isOutdated = Json.flag(probe, "outdated");
      if (!Json.flag(probe, "ready")) {
        state = NodeState.STALE;
      } else if (before != NodeState.READY) {
        state = System.nanoTime() - began < slowNanos ? NodeState.READY : NodeState.SLOW;
      }
      if (before == NodeState.DOWN) {
        Risknet.LOG.info("node " + pool.address + " answers again");
      }
    } catch (RisknetException e) {
      if (demote(NodeState.DOWN) && !Thread.currentThread().isInterrupted()) {
        Risknet.LOG.warning("cannot use node " + e.getMessage());
      }
    }
  }
}
