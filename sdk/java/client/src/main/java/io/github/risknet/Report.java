package io.github.risknet;

import com.google.gson.JsonObject;

/** A report of a fraud; see docs/integrate/desk.md. It is immutable: each method returns a copy. */
public final class Report {
  final JsonObject request;

  private Report(JsonObject request) {
    this.request = request;
  }

  /** Begins a report of a risk type. With the same key, it takes effect once however often sent. */
  public static Report of(String key, int code) {
    return new Report(Json.of("key", key, "code", Integer.toString(code)));
  }

  /** Adds an identifier. Several of different kinds make one case. */
  public Report subject(String kind, String value) {
    JsonObject copy = Json.copy(request);
    Json.append(copy, "subjects", Json.of("kind", kind, "value", value));
    return new Report(copy);
  }

  /** Sets the level, from 1 (the most severe) to 3. The default is 2. */
  public Report level(int level) {
    return field("level", Integer.toString(level));
  }

  /** Sets how well it is proven, from 0 (suspicion) to 3 (judged). The default is 2. */
  public Report tier(int tier) {
    return field("tier", Integer.toString(tier));
  }

  /** Sets black (the default), hint or watch. */
  public Report list(String list) {
    return field("list", list);
  }

  /** Sets a date or a duration such as 90d. The default is 30d. */
  public Report expires(String expires) {
    return field("expires", expires);
  }

  /** Sets the number of the case, which all members can read. */
  public Report reference(String reference) {
    return field("reference", reference);
  }

  /** Sets a note, which all members can read. */
  public Report note(String note) {
    return field("note", note);
  }

  /** Accepts identifiers that look damaged, such as a UnionPay card without a Luhn digit. */
  public Report exact() {
    JsonObject copy = Json.copy(request);
    copy.addProperty("exact", true);
    return new Report(copy);
  }

  private Report field(String name, String value) {
    JsonObject copy = Json.copy(request);
    copy.addProperty(name, value);
    return new Report(copy);
  }

  @Override
  public String toString() {
    return "Report[code " + Json.text(request, "code") + "]";
  }
}
