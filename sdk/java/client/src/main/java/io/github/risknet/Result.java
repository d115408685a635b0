package io.github.risknet;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/** How a check has ended. Carry out its {@link #duties}. */
public final class Result {
  /** Whether there is an answer, and why not. */
  public enum Status {
    ANSWERED,
    /** The nodes are down, too slow, or do not accept the certificate. */
    NO_ANSWER,
    /** A node has refused the request, so correct your program. */
    REFUSED,
    /** In shadow: the advice will go to the listeners. */
    QUEUED,
    /** In shadow: the queue is full or closed, so the payment is not checked. */
    DROPPED
  }

  /** The rule of the reason that marks an answer. Its advice is ALLOW. */
  static final String OWN_CONTROLS_OLD = "own_controls_old";

  private final Mode mode;
  private final Action onNoAnswer;
  private final Status status;
  private final JsonObject answer;
  private final String problem;
  private final Duration elapsed;

  Result(Mode mode, Action onNoAnswer, Status status, JsonObject answer, String problem,
      Duration elapsed) {
    this.mode = mode;
    this.onNoAnswer = onNoAnswer;
    this.status = status;
    this.answer = answer == null ? new JsonObject() : answer;
    this.problem = problem;
    this.elapsed = elapsed;
  }

  /**
   * Returns the advice, or OWN_SYSTEM_DECIDES in shadow and while your institution is not live.
   * With NO_ANSWER in enforce, it returns {@link Settings#onNoAnswer}.
   */
  public Action action() {
    if (!isEnforced()) {
      return Action.OWN_SYSTEM_DECIDES;
    }
    return status == Status.NO_ANSWER ? onNoAnswer : advice();
  }

  /**
   * Returns all duties that follow from {@link #action}. The argument is your own largest amount,
   * in minor units, for a LIMIT that names none.
   */
  public Duties duties(long limitCap) {
    return new Duties(this, limitCap);
  }

  /** Returns the advice even in shadow. It is STEP_UP if it is missing or unknown. */
  public Action advice() {
    return Action.ofAdvice(Json.text(answer, "advice"), Action.STEP_UP);
  }

  /** Returns DELAY_SETTLEMENT or HOLD_FUNDS for the payee's money, even beside ALLOW. */
  public Optional<Action> settlement() {
    String advice = Json.text(answer, "settlement");
    if (advice.isEmpty() || !isEnforced()) {
      return Optional.empty();
    }
    return Optional.of(Action.ofAdvice(advice, Action.DELAY_SETTLEMENT));
  }

  /** Returns when the delay ends, if that is fixed. Check again before you pay out. */
  public Optional<Instant> settlementUntil() {
    long millis = Json.number(answer, "settlementUntilMs");
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  /** Returns the largest amount that may go on with LIMIT, in minor units. It may be 0. */
  public OptionalLong limitAmount() {
    return Json.optionalNumber(answer, "limitAmount");
  }

  /** Returns whether there is an answer. */
  public Status status() {
    return status;
  }

  /** Returns why there is no answer, or "". */
  public String problem() {
    return problem;
  }

  /** Reports whether the node has lost contact with the network, and may lack a report. */
  public boolean isStale() {
    return Json.flag(answer, "stale");
  }

  /** Reports whether the node may lack changes made at your other nodes. Follow the advice. */
  public boolean isOwnControlsOld() {
    return reasons().stream().anyMatch(reason -> reason.rule().equals(OWN_CONTROLS_OLD));
  }

  /** Returns the rules that the node has reverted, so that they did not act as published. */
  public List<String> brakedRules() {
    return Json.texts(answer, "brakedRules");
  }

  /** Returns the id of your own rule set if it has run, or "". */
  public String ownRules() {
    return Json.text(answer, "ownRules");
  }

  /** Returns the advice without your own rule set, if that has run. */
  public Optional<Action> networkAdvice() {
    String advice = Json.text(answer, "networkAdvice");
    if (advice.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(Action.ofAdvice(advice, Action.STEP_UP));
  }

  /** Returns the rules in shadow mode that matched. They do not change the advice. */
  public List<String> shadow() {
    return Json.texts(answer, "shadow");
  }

  /** Returns the id for "risknet decision show", or "". */
  public String decisionId() {
    return Json.text(answer, "decisionId");
  }

  /** Returns the node's ISO 8583 response code, or "". */
  public String responseCode() {
    return Json.text(answer, "responseCode");
  }

  /** Returns a sentence to show to the payer, or "". */
  public String payerWarning(Locale language) {
    return Reason.inLanguage(answer, "payerWarning", language);
  }

  /** Returns the rules and listings behind the advice. */
  public List<Reason> reasons() {
    List<Reason> reasons = new ArrayList<>();
    Json.objects(answer, "reasons").forEach(reason -> reasons.add(new Reason(reason)));
    return reasons;
  }

  /** Returns how long the check took, without its time in the queue of shadow. */
  public Duration elapsed() {
    return elapsed;
  }

  long ledgerSize() {
    return Json.number(answer, "size");
  }

  private boolean isEnforced() {
    return mode == Mode.ENFORCE && !Json.flag(answer, "unenforced");
  }

  @Override
  public String toString() {
    if (status != Status.ANSWERED) {
      return action() + " (" + status + (problem.isEmpty() ? "" : ": " + problem) + ")";
    }
    return action() + " (advice " + advice() + ", decision " + decisionId() + ")";
  }
}
