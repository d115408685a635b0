package io.github.risknet;

import com.google.gson.JsonObject;

/** What has become of a report. */
public final class ReportStatus {
  private final JsonObject json;

  ReportStatus(JsonObject json) {
    this.json = json;
  }

  /** Returns what the report did, such as created; or pending if it must be sent again. */
  public String outcome() {
    return Json.text(json, "outcome");
  }

  /** Returns the id of the listing. */
  public String listing() {
    return Json.text(json, "listing");
  }

  /** Returns the listing's state now, such as active, pending_second or withdrawn. */
  public String state() {
    return Json.text(json, "state");
  }

  @Override
  public String toString() {
    return outcome() + " " + listing() + " (" + state() + ")";
  }
}
