package io.github.risknet;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.logging.Logger;

/**
 * Asks your institution's nodes whether a payment may go on. Open one for the whole program; all
 * threads can share it.
 *
 * <pre>{@code
 * Risknet risknet = Risknet.settings(Mode.SHADOW).nodes("n1:7003", "n2:7003").tls(folder).open();
 * Result result = risknet.check(Payment.of("T-1").amount(9900, "CNY").payee("merchant", id));
 * }</pre>
 */
public final class Risknet implements AutoCloseable {
  static final Logger LOG = Logger.getLogger(Risknet.class.getName());
  private static final Duration DESK_TIMEOUT = Duration.ofSeconds(25);

  private final Mode mode;
  private final Action onNoAnswer;
  private final boolean isGuest;
  private final Nodes nodes;
  private final AlertReader alerts;
  private final Pool desk;
  private final ShadowQueue shadow;
  private final Warnings warnings = new Warnings();
  private final List<CheckListener> listeners = new CopyOnWriteArrayList<>();
  /** The program's code must not run on the threads that keep deadlines. */
  private final ExecutorService futures = Threads.pool("future", 16, Integer.MAX_VALUE);

  Risknet(Settings settings) {
    mode = settings.mode;
    onNoAnswer = settings.onNoAnswer;
    isGuest = settings.host != null;
    Tls tls = new Tls(settings, false);
    if (mode == Mode.ENFORCE) {
      tls.load();
    }
    nodes = new Nodes(settings, tls);
    shadow = new ShadowQueue(mode == Mode.SHADOW);
    alerts = new AlertReader(nodes, tls);
    desk = settings.desk == null ? null : new Pool(settings.desk, new Tls(settings, true));
    if (mode == Mode.ENFORCE) {
      nodes.awaitFirstContact();
    }
  }

  /** Begins the settings of a client. */
  public static Settings settings(Mode mode) {
    return new Settings(mode);
  }

  /** Checks a payment within the deadline, or in shadow at once. It throws nothing. */
  public Result check(Payment payment) {
    if (mode == Mode.ENFORCE) {
      return tellListeners(payment, race(payment).join());
    }
    boolean isQueued = shadow.offer(payment, () -> checkInShadow(payment));
    Result.Status status = isQueued ? Result.Status.QUEUED : Result.Status.DROPPED;
    return new Result(mode, onNoAnswer, status, null, "", Duration.ZERO);
  }

  /** Is like {@link #check}. The future never fails; give slow stages an executor of your own. */
  public CompletableFuture<Result> checkAsync(Payment payment) {
    if (mode == Mode.SHADOW) {
      return CompletableFuture.completedFuture(check(payment));
    }
    return race(payment).thenApplyAsync(result -> tellListeners(payment, result), this::runLater);
  }

  private void runLater(Runnable task) {
    try {
      futures.execute(task);
    } catch (OutOfMemoryError e) { // the process is at its limit of threads
      task.run();
    }
  }

  private CompletableFuture<Result> race(Payment payment) {
    if (payment == null) {
      return unsent(Result.Status.REFUSED, "payment: must not be null; create one with Payment.of");
    }
    try {
      return new Race(nodes, mode, onNoAnswer, payment.toCheck(isGuest)).start();
    } catch (OutOfMemoryError e) {
      return unsent(Result.Status.NO_ANSWER, e.toString());
    }
  }

  private CompletableFuture<Result> unsent(Result.Status status, String problem) {
    Result result = new Result(mode, onNoAnswer, status, null, problem, Duration.ZERO);
    return CompletableFuture.completedFuture(result);
  }

  private void checkInShadow(Payment payment) {
    nodes.awaitFirstContact();
    Result result = tellListeners(payment, race(payment).join());
    if (result.status() != Result.Status.ANSWERED) {
      shadow.countLoss(result.problem());
    }
  }

  /** Adds a listener for the results of later checks. */
  public void addListener(CheckListener listener) {
    listeners.add(listener);
  }

  private Result tellListeners(Payment payment, Result result) {
    warnings.log(result);
    for (CheckListener listener : listeners) {
      try {
        listener.onResult(payment, result);
      } catch (RuntimeException e) { // its message may have an identifier
        LOG.warning(listener.getClass().getName() + " has thrown " + e.getClass().getName());
      }
    }
    return result;
  }

  /** Records an outcome without a time. If it may be resent, give its time. */
  public void recordOutcome(Payment payment, Outcome outcome) {
    recordOutcome(payment, outcome, null);
  }

  /**
   * Records how and {@linkplain TimedOutcome when} a payment has ended. It needs only the payment's
   * id, and its payee if ids repeat. It does nothing for a refund, whose id may be that of its
   * payment.
   *
   * @throws RisknetException only in enforce; in shadow the call is queued
   */
  public void recordOutcome(Payment payment, Outcome outcome, Instant time) {
    var sender = new OutcomeSender(nodes, List.of(new TimedOutcome(payment, outcome, time)));
    if (!payment.isRefund()) {
      sendOrQueue(payment, () -> sender.run().getFirst().ifPresent(error -> {
        throw error;
      }));
    }
  }

  /** Is like {@link #recordTimedOutcomes}, for outcomes without a time. */
  public List<Optional<RisknetException>> recordOutcomes(
      List<? extends Map.Entry<Payment, Outcome>> outcomes) {
    return recordTimedOutcomes(outcomes.stream()
        .map(pair -> new TimedOutcome(pair.getKey(), pair.getValue(), null))
        .toList());
  }

  /**
   * Records outcomes in few requests, and returns the error, if any, for each. It waits for the
   * nodes in both modes, and in shadow first for the calls that are already queued.
   */
  public List<Optional<RisknetException>> recordTimedOutcomes(List<TimedOutcome> outcomes) {
    OutcomeSender sender = new OutcomeSender(nodes, outcomes);
    if (!shadow.awaitEarlierCalls()) {
      sender.outage = RisknetException.unavailable("earlier calls are still queued; resend later");
    }
    return sender.run();
  }

  private void sendOrQueue(Payment payment, Runnable send) {
    if (mode == Mode.SHADOW) {
      shadow.offer(payment, send);
    } else {
      send.run();
    }
  }

  /**
   * Records the identity check for which a result has asked. Then check the payment again.
   *
   * @throws RisknetException only in enforce; in shadow the call is queued
   */
  public void recordIdentityCheck(Payment payment, Result asked, boolean hasPassed) {
    Request request = payment.toIdentityCheck(asked.ledgerSize(), hasPassed);
    sendOrQueue(payment, () -> nodes.call(request));
  }

  /**
   * Returns the alerts after a cursor, which is "" at first. A node that is down causes no
   * exception, and the other nodes raise the same alerts.
   */
  public AlertPage alerts(String cursor) {
    return alerts.read(cursor);
  }

  /**
   * Reports a fraud at the desk.
   *
   * @throws RisknetException in both modes. Unless it is a refusal, send the report again.
   */
  public ReportStatus report(Report report) {
    return callDesk("Report", report.request);
  }

  /** Returns what has become of the report with a key. */
  public ReportStatus reportStatus(String key) {
    return callDesk("GetReport", Json.of("key", key));
  }

  /** Ends a report's listing, for the reason "withdrawn" (the case is over) or "error". */
  public ReportStatus lift(String key, String reason) {
    return callDesk("Lift", Json.of("key", key, "reason", reason));
  }

  private ReportStatus callDesk(String method, JsonObject body) {
    if (desk == null) {
      throw new IllegalStateException(
          "desk: required for this call; set it to the desk's address for programs (host:port)");
    }
    return new ReportStatus(desk.call(new Request("Desk/" + method, body), DESK_TIMEOUT));
  }

  /** Returns the mode that the program has chosen. */
  public Mode mode() {
    return mode;
  }

  /** Returns the state of each node, by its address. It asks nobody. */
  public Map<String, NodeState> nodeStates() {
    Map<String, NodeState> states = new LinkedHashMap<>();
    nodes.all.forEach(node -> states.put(node.pool.address, node.state()));
    return states;
  }

  /**
   * Returns true in shadow, and else while a node is fresh. Use it for alerts, not for a load
   * balancer: in an outage of the network, it is false at all your servers at once.
   */
  public boolean isHealthy() {
    return mode == Mode.SHADOW || nodes.inOrder().peek().state().compareTo(NodeState.STALE) < 0;
  }

  /** Returns how many calls of shadow were dropped, refused or not answered. */
  public long lostInShadow() {
    return shadow.lost.get();
  }

  /**
   * Waits up to five seconds for the calls that are queued in shadow mode, logs how many calls were
   * lost, and closes the connections. A program that ends normally also waits for the queue, but a
   * process that is killed loses it.
   */
  @Override
  public void close() {
    shadow.close();
    nodes.close();
    alerts.close();
    if (desk != null) {
      desk.close();
    }
  }
}
