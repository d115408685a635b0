package io.github.risknet;

import java.util.ArrayList;
import java.util.List;

/** The new alerts of all your nodes. */
public final class AlertPage {
  final List<Alert> alerts = new ArrayList<>();
  final List<String> problems = new ArrayList<>();
  String cursor;
  boolean hasMore;

  AlertPage(String cursor) {
    this.cursor = cursor;
  }

  /** Returns the alerts, in the order of each node. */
  public List<Alert> alerts() {
    return alerts;
  }

  /** Returns the text to save after you have handled the alerts, and to pass to the next call. */
  public String cursor() {
    return cursor;
  }

  /** Reports whether to ask again without a pause. */
  public boolean hasMore() {
    return hasMore;
  }

  /** Names the nodes whose alerts will come later, or which have deleted unread ones. */
  public List<String> problems() {
    return problems;
  }
}
