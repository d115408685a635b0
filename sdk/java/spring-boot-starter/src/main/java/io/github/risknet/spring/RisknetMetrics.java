package io.github.risknet.spring;

import io.github.risknet.NodeState;
import io.github.risknet.Risknet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/** The metrics for Micrometer. */
@AutoConfiguration
@ConditionalOnClass(MeterBinder.class)
public class RisknetMetrics {
  @Bean
  MeterBinder risknetMeterBinder(Risknet risknet) {
    return registry -> bind(risknet, registry);
  }

  private static void bind(Risknet risknet, MeterRegistry registry) {
    risknet.addListener((payment, result) -> registry
        .timer("risknet.checks", "status", tag(result.status()), "advice", tag(result.advice()))
        .record(result.elapsed()));
    countMarks(risknet, registry);
    FunctionCounter.builder("risknet.shadow.lost", risknet, Risknet::lostInShadow)
        .description("Calls of shadow that were dropped, refused or not answered")
        .register(registry);
    for (String node : risknet.nodeStates().keySet()) {
      Gauge.builder("risknet.node.ready", () -> isReady(risknet, node) ? 1 : 0)
          .tag("node", node)
          .register(registry);
    }
  }

  private static void countMarks(Risknet risknet, MeterRegistry registry) {
    Counter old = Counter.builder("risknet.own.controls.old")
        .description("Answers of a node that may lack changes made at your other nodes")
        .register(registry);
    risknet.addListener((payment, result) -> {
      for (String rule : result.brakedRules()) {
        registry.counter("risknet.braked", "rule", rule).increment();
      }
      if (result.isOwnControlsOld()) {
        old.increment();
      }
    });
  }

  private static boolean isReady(Risknet risknet, String node) {
    return risknet.nodeStates().get(node) == NodeState.READY;
  }

  private static String tag(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
