package io.github.risknet;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** One check at one or more nodes, as docs/integrate/libraries.md describes it. */
final class Race {
  /** The time for each node while all are down, so that payments do not pile up. */
  private static final long DOWN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Nodes nodes;
  private final Mode mode;
  private final Action onNoAnswer;
  private final Request request;
  private final long began = System.nanoTime();
  private final CompletableFuture<Result> result = new CompletableFuture<>();
  private final Map<Node, Pool.Call> asked = new LinkedHashMap<>(); // and not yet answered
  private final Map<Node, String> problems = new LinkedHashMap<>();
  private Deque<Node> untried;
  private long deadline;
  private Node newest;
  private JsonObject stale;
  private Future<?> alarm;

  Race(Nodes nodes, Mode mode, Action onNoAnswer, Request request) {
    this.nodes = nodes;
    this.mode = mode;
    this.onNoAnswer = onNoAnswer;
    this.request = request;
  }

  synchronized CompletableFuture<Result> start() {
    untried = nodes.inOrder();
    long allowed = nodes.deadlineNanos;
    if (untried.peek().state() == NodeState.DOWN) {
      allowed = Math.min(allowed, DOWN_NANOS * untried.size());
    }
    deadline = began + allowed;
    askNext();
    return result;
  }

  private void askNext() {
    Node node = untried.remove();
    newest = node;
    wakeAfter(nodes.slowNanos);
    Pool.Call call = node.pool.send(request, deadline);
    asked.put(node, call);
    problems.putIfAbsent(node, node.pool.address + ": no answer in time");
    call.whenComplete((answer, failure) -> onReply(node, answer, failure));
  }

  private void wakeAfter(long nanos) {
    if (alarm != null) {
      alarm.cancel(false);
    }
    long delay = Math.min(nanos, deadline - System.nanoTime());
    alarm = nodes.timer.schedule(this::onAlarm, delay, TimeUnit.NANOSECONDS);
  }

  private synchronized void onAlarm() {
    if (result.isDone()) {
      return;
    }
    if (System.nanoTime() - deadline >= 0) {
      asked.keySet().forEach(node -> node.demote(NodeState.SLOW));
      giveUp();
    } else if (asked.isEmpty()) { // all have failed, and the pause is over
      untried = nodes.inOrder();
      askNext();
    } else if (requeueFailedNode() || mayHedge()) {
      askNext();
    } else {
      wakeAfter(nodes.slowNanos / 4);
    }
  }

  /** A node may have been only busy, and the node that the check waits for may never answer. */
  private boolean requeueFailedNode() {
    if (!untried.isEmpty()) {
      return false;
    }
    for (Node node : nodes.inOrder()) {
      if (!asked.containsKey(node) && node.state().compareTo(NodeState.STALE) < 0) {
        return untried.add(node);
      }
    }
    return false;
  }

  /** Leaving a node that others have found slow is a failover, and costs no budget. */
  private boolean mayHedge() {
    if (untried.isEmpty() || untried.peek().state() == NodeState.DOWN) {
      return false;
    }
    return untried.peek().state().compareTo(newest.state()) < 0 || nodes.spendHedge();
  }

  private synchronized void onReply(Node node, JsonObject answer, Throwable failure) {
    if (result.isDone()) {
      return;
    }
    if (failure != null && ((RisknetException) failure).isRefusal()) {
      finish(Result.Status.REFUSED, null, failure.getMessage());
    } else if (failure != null) {
      problems.put(node, failure.getMessage());
      goOnWithout(node, NodeState.SLOW);
    } else if (!isAnswer(answer)) {
      problems.put(node, node.pool.address + ": the answer has no valid advice");
      goOnWithout(node, NodeState.SLOW);
    } else if (Json.flag(answer, "stale")) {
      stale = stale == null ? answer : stale;
      goOnWithout(node, NodeState.STALE);
    } else {
      win(node, answer);
    }
  }

  private static boolean isAnswer(JsonObject answer) {
    try {
      Json.objects(answer, "reasons"); // each check reads them, and must not throw
    } catch (ClassCastException | IllegalStateException e) {
      return false;
    }
    String advice = Json.text(answer, "advice");
    return !advice.isEmpty() && !(advice.equals("allow") && Json.flag(answer, "stale"));
  }

  private void goOnWithout(Node node, NodeState state) {
    node.demote(state);
    asked.remove(node);
    if (stale != null) {
      untried.removeIf(other -> other.state().compareTo(NodeState.STALE) >= 0);
    }
    if (!untried.isEmpty()) {
      askNext();
    } else if (asked.isEmpty() && (stale != null || areAllDown())) {
      giveUp();
    } else {
      wakeAfter(nodes.slowNanos / 2);
    }
  }

  private boolean areAllDown() {
    return nodes.inOrder().peek().state() == NodeState.DOWN;
  }

  private void win(Node winner, JsonObject answer) {
    nodes.earn(1);
    for (Node overtaken : asked.keySet()) {
      if (overtaken == winner) {
        break;
      }
      if (overtaken.demote(NodeState.SLOW)) {
        nodes.earn(Nodes.HEDGE); // finding a slow node is free
      }
    }
    finish(Result.Status.ANSWERED, answer, "");
  }

  private void giveUp() {
    if (stale != null) {
      finish(Result.Status.ANSWERED, stale, "");
    } else {
      String why = "no node has answered: " + String.join("; ", problems.values());
      finish(Result.Status.NO_ANSWER, null, why);
    }
  }

  private void finish(Result.Status status, JsonObject answer, String problem) {
    Duration elapsed = Duration.ofNanos(System.nanoTime() - began);
    result.complete(new Result(mode, onNoAnswer, status, answer, problem, elapsed));
    alarm.cancel(false);
    asked.values().forEach(Pool.Call::abandon);
  }
}
