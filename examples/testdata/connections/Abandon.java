package io.github.risknet;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.file.Paths;
import java.util.concurrent.TimeUnit;

/** Sends a check, and abandons it at the end of its input: Abandon TLS NODE. */
public final class Abandon {
  public static void main(String[] args) throws IOException, InterruptedException {
    Tls tls = new Tls(Risknet.settings(Mode.ENFORCE).tls(Paths.get(args[0])), false);
    Request check = new Request("Checks/Check", new JsonObject());
    long deadline = System.nanoTime() + TimeUnit.HOURS.toNanos(1);
    Pool.Call call = new Pool(args[1], tls).send(check, deadline);
    System.in.readAllBytes();
    call.abandon();
    TimeUnit.HOURS.sleep(1); // an exit would close the connection too
  }
}
