package io.github.risknet;

import com.google.gson.JsonObject;
import java.time.Instant;
import java.util.List;

/** An earlier payment would get another answer today; see docs/integrate/report.md. */
public final class Alert {
  private final JsonObject json;

  Alert(JsonObject json) {
    this.json = json;
  }

  /** Returns listed, risen, lifted or can_go_on. */
  public String what() {
    return Json.text(json, "what");
  }

  /** Returns why a listing or rule no longer applies, such as withdrawn or suspended, or "". */
  public String cause() {
    return Json.text(json, "cause");
  }

  /** Returns the id of the payment. */
  public String transactionId() {
    return Json.text(json, "transactionId");
  }

  /** Returns the payment's amount in minor units. */
  public long amount() {
    return Json.number(json, "amount");
  }

  /** Returns the payment's currency. */
  public String currency() {
    return Json.text(json, "currency");
  }

  /** Returns when the payment was checked. */
  public Instant checkedAt() {
    return Instant.ofEpochMilli(Json.number(json, "checkedAtMs"));
  }

  /** Returns the id of the listing, or "". */
  public String listing() {
    return Json.text(json, "listing");
  }

  /** Returns the listing's risk type, or 0. */
  public int code() {
    return (int) Json.number(json, "code");
  }

  /** Returns what the listing advises now, or for can_go_on the whole answer. */
  public Action adviceNow() {
    return Action.ofAdvice(Json.text(json, "adviceNow"), Action.STEP_UP);
  }

  /** Returns what is the same in the alerts of two nodes that have answered one payment. */
  List<Object> key() {
    // Without a transaction id, only its time tells a check from others of the same amount.
    Object payment = transactionId().isEmpty() ? checkedAt() : transactionId();
    return List.of(what(), cause(), listing(), Json.text(json, "rulesChange"), adviceNow(),
        payment, amount(), currency());
  }

  String cursor() {
    return Json.text(json, "cursor");
  }

  @Override
  public String toString() {
    return "Alert[" + what() + " " + listing() + ", now " + adviceNow() + "]";
  }
}
