package io.github.risknet;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Logs each braked rule, and the mark of old own controls, once while it lasts. */
final class Warnings {
  /** How long a condition must be absent from answers before it is logged again. */
  private static final long GAP_NANOS = TimeUnit.HOURS.toNanos(1);

  private final Map<String, Long> lastSeen = new ConcurrentHashMap<>();

  void log(Result result) {
    for (String rule : result.brakedRules()) {
      if (record(rule)) {
        Risknet.LOG.warning("rule " + rule
            + " is braked, so it does not act as published; see risknet inbox tail");
      }
    }
    if (result.isOwnControlsOld() && record(Result.OWN_CONTROLS_OLD)) {
      Risknet.LOG.warning("answers are marked own_controls_old, "
          + "because a node cannot reach your other nodes; see risknet status");
    }
  }

  /** Saves that an answer names the rule, and reports whether that is to be logged. */
  private boolean record(String rule) {
    long now = System.nanoTime();
    Long before = lastSeen.put(rule, now);
    return before == null || now - before > GAP_NANOS;
  }
}
