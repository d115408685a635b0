package io.github.risknet;

import com.google.gson.JsonObject;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLContext;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.io.entity.EntityUtils;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;

/** One HTTP connection. It follows no redirect, and logs nothing. */
final class Connection implements Closeable {
  private static final int MAX_ANSWER_BYTES = 16 << 20;
  private static final int CONNECT_MILLIS = 3000;
  private static final int OK = 200;

  private final String address;
  private final DefaultBHttpClientConnection http =
      new DefaultBHttpClientConnection(Http1Config.DEFAULT);
  private Socket plain = new Socket(Proxy.NO_PROXY);

  Connection(String address) {
    this.address = address;
  }

  void open(Tls tls) throws IOException, CertificateException {
    final SSLContext context = tls.load();
    String host = address.substring(0, address.lastIndexOf(':')).replaceAll("[\\[\\]]", "");
    connectToAny(InetAddress.getAllByName(host), Tls.portOf(address));
    plain.setTcpNoDelay(true);
    plain.setSoTimeout(CONNECT_MILLIS);
    http.bind((Socket) tls.shakeHands(context, plain, host));
  }

  private void connectToAny(InetAddress[] candidates, int port) throws IOException {
    for (int i = 0; !plain.isConnected(); i++) {
      try {
        plain.connect(new InetSocketAddress(candidates[i], port), CONNECT_MILLIS);
      } catch (IOException e) {
        if (i == candidates.length - 1) {
          throw e;
        }
        plain.close();
        plain = new Socket(Proxy.NO_PROXY);
      }
    }
  }

  boolean hasReachedServer() {
    return plain.isConnected();
  }

  /** Throws a RisknetException if the server says no, and the connection is still good. */
  JsonObject exchange(Request request, int timeoutMillis) throws IOException {
    plain.setSoTimeout(timeoutMillis);
    try {
      send(request);
      ClassicHttpResponse response = http.receiveResponseHeader();
      if (response == null) {
        throw new IOException("the server has closed the connection");
      }
      http.receiveResponseEntity(response);
      byte[] body = EntityUtils.toByteArray(response.getEntity(), MAX_ANSWER_BYTES);
      if (request == Request.PROBE) {
        return Json.of("ready", Boolean.toString(response.getCode() == OK),
            "outdated", Boolean.toString(response.containsHeader("Risknet-Last-Good-Copy")));
      }
      return parse(request, response.getCode(), new String(body, StandardCharsets.UTF_8));
    } catch (HttpException e) {
      throw new IOException("the answer is not HTTP/1; use listen.http, not listen.api");
    }
  }

  private void send(Request request) throws IOException, HttpException {
    String method = request.body == null ? "GET" : "POST";
    ClassicHttpRequest message = new BasicClassicHttpRequest(method, request.path);
    message.addHeader("Host", address);
    if (request.traceparent != null) {
      message.addHeader("traceparent", request.traceparent);
    }
    if (request.body != null) {
      message.addHeader("Content-Type", "application/json");
      message.addHeader("Content-Length", request.body.length);
      message.setEntity(new ByteArrayEntity(request.body, ContentType.APPLICATION_JSON));
    }
    http.sendRequestHeader(message);
    http.sendRequestEntity(message);
    http.flush();
  }

  private JsonObject parse(Request request, int status, String body) {
    JsonObject json;
    try {
      json = Json.parse(body);
    } catch (RuntimeException e) { // its text may quote the body
      throw RisknetException.unavailable(address + ": HTTP " + status + " without JSON");
    }
    if (status != OK) {
      String message = request.withoutIdentifiers(Json.text(json, "message"));
      throw new RisknetException(Json.text(json, "code"), address + ": " + message);
    }
    return json;
  }

  /** Closes the plain socket, because a TLS socket would wait for a server that hangs. */
  @Override
  public void close() throws IOException {
    plain.close();
  }
}
