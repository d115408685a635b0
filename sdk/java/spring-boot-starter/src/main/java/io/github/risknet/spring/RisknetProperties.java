package io.github.risknet.spring;

import io.github.risknet.Mode;
import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;

/** The properties below "risknet". */
@ConfigurationProperties("risknet")
public class RisknetProperties {
  /** Required: shadow or enforce. */
  private Mode mode;

  /** Addresses listen.http of your nodes, as host:port. */
  private String[] nodes = {};

  /** Folder with ca.pem, tls.pem and tls.key. */
  private String tls = "tls";

  /** File of the network's CA, relative to that folder. */
  private String ca = "ca.pem";

  /** File of the program's certificate, relative to that folder. */
  private String certificate = "tls.pem";

  /** File of its key, relative to that folder. */
  private String key = "tls.key";

  /** How long a check may take. */
  private Duration deadline = Duration.ofMillis(500);

  /** Action in enforce if no node answers: step_up or own_system_decides. */
  private String onNoAnswer = "step_up";

  /** Your institution, if the certificate is from your own CA. */
  private String institution;

  /** For a guest: the institution whose nodes may read your identifiers. */
  private String host;

  /** The desk's port for programs, as host:port. */
  private String desk;

  /** File of the CA of the desk's certificate, if it is not the network's. */
  private String deskCa;

  public Mode getMode() {
    return mode;
  }

  public void setMode(Mode mode) {
    this.mode = mode;
  }

  public String[] getNodes() {
    return nodes;
  }

  public void setNodes(String[] nodes) {
    this.nodes = nodes;
  }

  public String getTls() {
    return tls;
  }

  public void setTls(String tls) {
    this.tls = tls;
  }

  public String getCa() {
    return ca;
  }

  public void setCa(String ca) {
    this.ca = ca;
  }

  public String getCertificate() {
    return certificate;
  }

  public void setCertificate(String certificate) {
    this.certificate = certificate;
  }

  public String getKey() {
    return key;
  }

  public void setKey(String key) {
    this.key = key;
  }

  public Duration getDeadline() {
    return deadline;
  }

  public void setDeadline(Duration deadline) {
    this.deadline = deadline;
  }

  public String getOnNoAnswer() {
    return onNoAnswer;
  }

  public void setOnNoAnswer(String onNoAnswer) {
    this.onNoAnswer = onNoAnswer;
  }

  public String getInstitution() {
    return institution;
  }

  public void setInstitution(String institution) {
    this.institution = institution;
  }

  public String getHost() {
    return host;
  }

  public void setHost(String host) {
    this.host = host;
  }

  public String getDesk() {
    return desk;
  }

  public void setDesk(String desk) {
    this.desk = desk;
  }

  public String getDeskCa() {
    return deskCa;
  }

  public void setDeskCa(String deskCa) {
    this.deskCa = deskCa;
  }
}
