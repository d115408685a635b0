package io.github.risknet;

import com.google.gson.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Passes one cursor from node to node, and leaves out what another node has told already. */
final class AlertReader {
  private static final int MAX_REMEMBERED = 50_000;
  private static final Duration SAME_PAYMENT = Duration.ofMinutes(1);

  /** An alert that the program has got from a node, and its cursor at each node that has it. */
  private record Told(String node, Instant checkedAt, Map<String, String> cursors) {}

  private final Nodes nodes;
  private final Tls tls;
  private final Map<String, Pool> otherNodes = new ConcurrentHashMap<>();
  private final SequencedMap<List<Object>, Told> told = new LinkedHashMap<>();

  AlertReader(Nodes nodes, Tls tls) {
    this.nodes = nodes;
    this.tls = tls;
  }

  synchronized AlertPage read(String cursor) {
    AlertPage page = new AlertPage(cursor == null ? "" : cursor);
    Map<String, String> unasked = new LinkedHashMap<>(); // addresses by name
    Set<String> answered = new HashSet<>();
    for (Node node : nodes.all) {
      JsonObject answer = readNode(node.pool, page);
      answered.add(Json.text(answer, "node"));
      for (JsonObject other : Json.objects(answer, "otherNodes")) {
        unasked.put(Json.text(other, "name"), Json.text(other, "http"));
      }
    }
    unasked.keySet().removeAll(answered);
    nodes.all.forEach(node -> unasked.values().remove(node.pool.address));
    for (String address : unasked.values()) {
      readNode(otherNodes.computeIfAbsent(address, key -> new Pool(key, tls)), page);
    }
    return page;
  }

  private JsonObject readNode(Pool pool, AlertPage page) {
    JsonObject answer;
    try {
      Request request = new Request("Alerts/ListAlerts", Json.of("cursor", page.cursor));
      answer = pool.call(request, Nodes.CALL_TIMEOUT);
    } catch (RisknetException e) {
      if (e.code().equals("invalid_argument")) {
        throw e;
      }
      page.problems.add(e.getMessage());
      return new JsonObject();
    }
    page.cursor = Json.text(answer, "cursor");
    page.hasMore |= Json.flag(answer, "more");
    for (JsonObject json : Json.objects(answer, "alerts")) {
      if (json.has("lost")) {
        page.problems.add(pool.address + ": alerts deleted unread: " + Json.text(json, "lost"));
      }
      Alert alert = new Alert(json);
      if (!isTwin(Json.text(answer, "node"), alert)) {
        page.alerts.add(alert);
      }
    }
    return answer;
  }

  /** Gives the same verdict if the program asks again with an old cursor. */
  private boolean isTwin(String node, Alert alert) {
    Told first = told.get(alert.key());
    boolean isSamePayment = first != null
        && Duration.between(first.checkedAt, alert.checkedAt()).abs().compareTo(SAME_PAYMENT) < 0;
    String cursor = alert.cursor();
    if (!isSamePayment || !first.cursors.getOrDefault(node, cursor).equals(cursor)) {
      first = new Told(node, alert.checkedAt(), new HashMap<>(2));
      told.put(alert.key(), first);
    }
    first.cursors.put(node, cursor);
    if (told.size() > MAX_REMEMBERED) {
      told.pollFirstEntry();
    }
    return !first.node.equals(node);
  }

  void close() {
    otherNodes.values().forEach(Pool::close);
  }
}
