package io.github.risknet;

import com.google.gson.JsonObject;
import java.util.Locale;
import java.util.OptionalLong;

/** A rule or listing behind an advice. */
public final class Reason {
  private final JsonObject json;

  Reason(JsonObject json) {
    this.json = json;
  }

  static String inLanguage(JsonObject json, String field, Locale language) {
    boolean isChinese = language.getLanguage().equals("zh") && json.has(field + "Zh");
    return Json.text(json, isChinese ? field + "Zh" : field);
  }

  /** Returns the id of the rule, or "" for a listing. */
  public String rule() {
    return Json.text(json, "rule");
  }

  /** Returns the id of the listing, or "" for a rule. */
  public String listing() {
    return Json.text(json, "listing");
  }

  /** Returns the risk type, or 0. */
  public int code() {
    return (int) Json.number(json, "code");
  }

  /** Returns the advice of this reason alone. */
  public Action advice() {
    return Action.ofAdvice(Json.text(json, "advice"), Action.STEP_UP);
  }

  /** Returns the amount of a rule that advises LIMIT. */
  public OptionalLong limitAmount() {
    return Json.optionalNumber(json, "limitAmount");
  }

  /** Returns the explanation for your staff, which may reveal thresholds. */
  public String text(Locale language) {
    return inLanguage(json, "text", language);
  }

  /** Returns what a customer may be told, or "". */
  public String publicText(Locale language) {
    return inLanguage(json, "publicText", language);
  }

  @Override
  public String toString() {
    return rule() + listing() + ": " + advice();
  }
}
