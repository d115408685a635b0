package io.github.risknet.spring;

import io.github.risknet.CheckListener;
import io.github.risknet.Risknet;
import java.nio.file.Path;
import java.nio.file.Paths;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/** Makes the bean {@link Risknet}, and gives it each bean that is a {@link CheckListener}. */
@AutoConfiguration
@EnableConfigurationProperties(RisknetProperties.class)
public class RisknetAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  Risknet risknet(RisknetProperties properties) {
    Path folder = Paths.get(properties.getTls());
    String deskCa = orNull(properties.getDeskCa());
    try {
      return Risknet.settings(properties.getMode())
          .nodes(properties.getNodes())
          .tls(folder.resolve(properties.getCa()), folder.resolve(properties.getCertificate()),
              folder.resolve(properties.getKey()))
          .deadline(properties.getDeadline())
          .institution(orNull(properties.getInstitution()))
          .host(orNull(properties.getHost()))
          .desk(orNull(properties.getDesk()), deskCa == null ? null : folder.resolve(deskCa))
          .open();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("risknet." + e.getMessage());
    }
  }

  /** Adds the listeners last, so that they can use the client themselves. */
  @Bean
  SmartInitializingSingleton risknetListeners(
      Risknet risknet, ObjectProvider<CheckListener> listeners) {
    return () -> listeners.orderedStream().forEach(risknet::addListener);
  }

  private static String orNull(String property) {
    return property == null || property.isEmpty() ? null : property;
  }
}
