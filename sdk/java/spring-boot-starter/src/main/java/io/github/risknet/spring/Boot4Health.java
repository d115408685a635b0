package io.github.risknet.spring;

import io.github.risknet.Risknet;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** The health indicator for Spring Boot 4, which has moved its types. */
@AutoConfiguration
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnProperty(name = "management.health.risknet.enabled", matchIfMissing = true)
public class Boot4Health {
  /** Is always UP, or an outage of the network would remove all servers from their balancer. */
  @Bean
  HealthIndicator risknetHealthIndicator(Risknet risknet) {
    return () -> Health.up()
        .withDetail("mode", risknet.mode())
        .withDetail("nodes", risknet.nodeStates())
        .build();
  }
}
