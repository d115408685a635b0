import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.github.risknet.Payment;
import io.github.risknet.Risknet;
import io.github.risknet.spring.RisknetAutoConfiguration;
import io.github.risknet.spring.RisknetMetrics;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Prints the starter's properties and metrics. The argument is its configuration metadata. */
public class Spring {
  public static void main(String[] args) throws Exception {
    printProperties(Path.of(args[0]));
    try (ServerSocket silentNode = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      printMetrics("127.0.0.1:" + silentNode.getLocalPort());
    }
  }

  private static void printProperties(Path file) throws Exception {
    JsonObject metadata = JsonParser.parseString(Files.readString(file)).getAsJsonObject();
    for (JsonElement element : metadata.getAsJsonArray("properties")) {
      JsonObject property = element.getAsJsonObject();
      String name = property.get("name").getAsString();
      System.out.println("property " + name + ": " + property.get("type").getAsString());
    }
  }

  /** Runs in shadow, which needs neither a certificate nor an answer. */
  private static void printMetrics(String node) throws Exception {
    System.setProperty("risknet.mode", "shadow");
    System.setProperty("risknet.nodes", node);
    MeterRegistry registry = new SimpleMeterRegistry();
    try (var context = new AnnotationConfigApplicationContext(
        RisknetAutoConfiguration.class, RisknetMetrics.class)) {
      context.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(registry));
      checkOnce(context.getBean(Risknet.class));
    }
    for (Meter meter : registry.getMeters()) {
      String metric = "metric " + meter.getId().getName();
      System.out.println(metric + ": " + meter.getId().getType());
      for (Tag tag : meter.getId().getTags()) {
        System.out.println(metric + " has tag " + tag.getKey());
      }
    }
  }

  /** Waits for the result of a check, because some metrics appear only then. */
  private static void checkOnce(Risknet risknet) throws Exception {
    CompletableFuture<Object> done = new CompletableFuture<>();
    risknet.addListener((payment, result) -> done.complete(result));
    risknet.check(Payment.of("1").noSubjects());
    done.get(1, TimeUnit.MINUTES);
  }
}
