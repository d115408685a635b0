package io.github.risknet;

import com.google.gson.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** One call of the JSON API. */
final class Request {
  static final Request PROBE = new Request(null, null, new JsonObject(), null);

  private static final Pattern TRACEPARENT = Pattern.compile("[0-9a-f-]{55}");
  private static final int SHORTEST_IDENTIFIER = 4;

  final String path;
  final byte[] body;
  final String traceparent;
  private final JsonObject withSubjects;

  Request(String method, JsonObject body) {
    this(method, body, body, null);
  }

  Request(String method, JsonObject body, JsonObject withSubjects, String traceparent) {
    this.path = method == null ? "/readyz" : "/risknet.v1." + method;
    this.body = body == null ? null : body.toString().getBytes(StandardCharsets.UTF_8);
    this.withSubjects = withSubjects;
    boolean isWellFormed = traceparent != null && TRACEPARENT.matcher(traceparent).matches();
    this.traceparent = isWellFormed ? traceparent : null;
  }

  /** Hides the identifiers in a server's text, also one that was passed as a kind by mistake. */
  String withoutIdentifiers(String text) {
    for (JsonObject subject : Json.objects(withSubjects, "subjects")) {
      String kind = Json.text(subject, "kind");
      String identifier = kind.matches("[a-z_]*") ? Json.text(subject, "value") : kind;
      if (identifier.length() >= SHORTEST_IDENTIFIER) {
        text = text.replace(identifier, "***");
      }
    }
    return text;
  }
}
