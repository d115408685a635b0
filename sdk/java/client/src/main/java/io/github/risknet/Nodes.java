package io.github.risknet;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The configured nodes, and what all checks share. */
final class Nodes {
  static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration URGENT_TIMEOUT = Duration.ofSeconds(1);
  /** A check at a second node costs as much as twenty answers earn. */
  static final int HEDGE = 20;
  private static final int MAX_BUDGET = 32 * HEDGE;

  final List<Node> all = new ArrayList<>();
  final long deadlineNanos;
  /** How long a check waits for one node alone. */
  final long slowNanos;
  final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, Threads.named("timer"));
  private final AtomicInteger budget = new AtomicInteger(MAX_BUDGET);
  private final CompletableFuture<Void> contacted = new CompletableFuture<>();

  Nodes(Settings settings, Tls tls) {
    deadlineNanos = settings.deadline.toNanos();
    slowNanos = deadlineNanos / 4;
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(5, TimeUnit.SECONDS);
    timer.prestartCoreThread(); // later, the process may be at its limit of threads
    for (String address : settings.nodes) {
      all.add(new Node(new Pool(address, tls), slowNanos));
    }
    AtomicInteger unknown = new AtomicInteger(all.size());
    for (Node node : all) {
      node.start().thenAccept(state -> {
        if (unknown.decrementAndGet() == 0 || state == NodeState.READY) {
          contacted.complete(null);
        }
      });
    }
  }

  void close() {
    all.forEach(Node::close);
    timer.allowCoreThreadTimeOut(true); // it is never shut down, so each check gets its end
  }

  /** Waits for the first probes, because a JVM's first handshake takes longer than a check may. */
  void awaitFirstContact() {
    contacted.join();
  }

  Deque<Node> inOrder() {
    int[] ranks = all.stream().mapToInt(Node::rank).toArray(); // they may change during the sort
    return IntStream.range(0, ranks.length).boxed()
        .sorted(Comparator.comparingInt(i -> ranks[i]))
        .map(all::get)
        .collect(Collectors.toCollection(ArrayDeque::new));
  }

  void earn(int amount) {
    budget.updateAndGet(left -> Math.min(MAX_BUDGET, left + amount));
  }

  boolean spendHedge() {
    return budget.getAndUpdate(left -> left >= HEDGE ? left - HEDGE : left) >= HEDGE;
  }

  JsonObject call(Request request) {
    return call(request, false);
  }

  /**
   * Sends a call other than a check to one node after the other. An urgent one moves on soon to a
   * ready node.
   */
  JsonObject call(Request request, boolean isUrgent) {
    List<String> problems = new ArrayList<>();
    Deque<Node> nodes = inOrder();
    while (!nodes.isEmpty()) {
      Node node = nodes.remove();
      boolean canMoveOn = isUrgent && !nodes.isEmpty() && nodes.peek().state() == NodeState.READY;
      try {
        return node.pool.call(request, canMoveOn ? URGENT_TIMEOUT : CALL_TIMEOUT);
      } catch (RisknetException e) {
        if (e.isRefusal()) {
          throw e;
        }
        node.demote(NodeState.SLOW);
        problems.add(e.getMessage());
      }
    }
    throw RisknetException.unavailable("no node has answered: " + String.join("; ", problems));
  }
}
