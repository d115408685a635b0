package io.github.risknet;

import com.google.gson.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** One call of the JSON API. */
final class Request {
  static final Request PROBE = new Request(null, null, new JsonObject(), null);

  private static final Pattern TRACEPARENT = Pattern.compile("[0-9a-f-]{55}");
  /** Matches a quoted text, unless it is a word such as a field's name. */
  private static final String QUOTED_VALUE = "(^| )\"(?![a-z_]*\")(?:[^\"\\\\]++|\\\\.)*+\"";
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

  /** Hides the identifiers in a server's text, and other values that it quotes. */
  String withoutIdentifiers(String text) {
    text = text.replaceAll(QUOTED_VALUE, "$1***");
    for (JsonObject subject : Json.objects(withSubjects, "subjects")) {
      String identifier = Json.text(subject, "value");
      if (identifier.length() >= SHORTEST_IDENTIFIER) {
        text = text.replace(identifier, "***");
      }
    }
    return text;
  }
}
