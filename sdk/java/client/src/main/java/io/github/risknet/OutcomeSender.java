package io.github.risknet;

import com.google.gson.JsonObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Sends a list of outcomes in few requests, and gives each outcome its own error. */
final class OutcomeSender {
  /** A node's limit for one request. */
  private static final int MAX_AUTHORIZATIONS = 1000;
  /** A node searches all its files for each finding, so more could time out. */
  private static final int MAX_FINDINGS = 16;

  private final Nodes nodes;
  private final List<Item> items;
  /** Why nothing more is sent, such as that no node has answered. */
  RisknetException outage;

  private static final class Item {
    final Payment payment;
    final Outcome outcome;
    final Instant time;
    JsonObject fields;
    RisknetException error;

    Item(TimedOutcome timed) {
      payment = timed.payment();
      outcome = timed.outcome();
      time = timed.time();
      fields = payment.toOutcome(outcome, time, "payee", "payer");
    }

    boolean isFinding() {
      return outcome != Outcome.APPROVED && outcome != Outcome.DECLINED && outcome != Outcome.REVERSED;
    }

    /** Reports whether to try again. The other party may be unreadable. */
    boolean nameOnly(String role) {
      if (error == null || !error.code().equals("invalid_argument")) {
        return false;
      }
      JsonObject fewer = payment.toOutcome(outcome, time, role);
      if (fewer.equals(fields) || role.equals("payer") && !fewer.has("subjects")) {
        return false; // the id alone may be another payee's
      }
      fields = fewer;
      return true;
    }
  }

  OutcomeSender(Nodes nodes, List<TimedOutcome> outcomes) {
    this.nodes = nodes;
    items = outcomes.stream().map(Item::new).toList();
  }

  List<Optional<RisknetException>> run() {
    // Round n has the nth outcome of each id, so no second try or failover changes their order.
    Map<String, Integer> seen = new HashMap<>();
    Map<Integer, List<Item>> rounds = new TreeMap<>();
    for (Item item : filter(items, each -> !each.payment.isRefund())) {
      int round = seen.merge(item.payment.transactionId(), 1, Integer::sum);
      rounds.computeIfAbsent(round, absent -> new ArrayList<>()).add(item);
    }
    for (List<Item> round : rounds.values()) {
      sendInBatches(filter(round, item -> !item.isFinding()), MAX_AUTHORIZATIONS);
      sendInBatches(filter(round, Item::isFinding), MAX_FINDINGS);
    }
    return items.stream().map(item -> Optional.ofNullable(item.error)).collect(Collectors.toList());
  }

  private void sendInBatches(List<Item> all, int limit) {
    for (int start = 0; start < all.size(); start += limit) {
      List<Item> batch = all.subList(start, Math.min(start + limit, all.size()));
      send(batch);
      send(filter(batch, item -> item.nameOnly("payee")));
      send(filter(batch, item -> item.nameOnly("payer")));
    }
  }

  private void send(List<Item> wanted) {
    for (Item item : wanted) {
      item.error = outage;
    }
    List<Item> batch = filter(wanted, item -> item.error == null);
    if (batch.isEmpty()) {
      return;
    }
    try {
      call(batch);
    } catch (RisknetException e) {
      failOrSplit(batch, e);
    }
  }

  private void call(List<Item> batch) {
    // Until a decline is recorded, its amount counts against the payer's limits.
    JsonObject answer = nodes.call(request(batch), !batch.getFirst().isFinding());
    List<JsonObject> results = Json.objects(answer, "results");
    if (results.size() != batch.size()) {
      throw RisknetException.unavailable(
          "the node returned " + results.size() + " results for " + batch.size() + " outcomes");
    }
    List<Item> crowded = new ArrayList<>(); // their ids match more decisions than one request reads
    for (int i = 0; i < batch.size(); i++) {
      String text = Json.text(results.get(i), "error");
      if (batch.size() > 1 && text.contains("report fewer outcomes")) {
        crowded.add(batch.get(i));
      } else if (!text.isEmpty() || Json.number(results.get(i), "decisions") == 0) {
        String why = request(List.of(batch.get(i))).withoutIdentifiers(text);
        batch.get(i).error = new RisknetException("not_recorded", why);
      }
    }
    sendHalves(crowded);
  }

  private void sendHalves(List<Item> batch) {
    send(batch.subList(0, batch.size() / 2));
    send(batch.subList(batch.size() / 2, batch.size()));
  }

  /** A node refuses a whole request for one unreadable identifier, and does not say which. */
  private void failOrSplit(List<Item> batch, RisknetException error) {
    if (error.code().equals("invalid_argument") && batch.size() > 1) {
      sendHalves(batch);
      return;
    }
    batch.forEach(item -> item.error = error);
    if (!error.isRefusal()) {
      outage = error;
    }
  }

  private static Request request(List<Item> batch) {
    JsonObject body = new JsonObject();
    JsonObject parties = new JsonObject();
    for (Item item : batch) {
      Json.append(body, "outcomes", item.fields);
      Json.objects(item.fields, "subjects").forEach(one -> Json.append(parties, "subjects", one));
    }
    String traceparent = batch.size() == 1 ? batch.get(0).payment.traceparent : null;
    return new Request("Decisions/ReportOutcomes", body, parties, traceparent);
  }

  private static List<Item> filter(List<Item> items, Predicate<Item> isWanted) {
    return items.stream().filter(isWanted).toList();
  }
}
