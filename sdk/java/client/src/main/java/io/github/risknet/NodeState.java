package io.github.risknet;

/** What the library knows of a node. Nodes are asked in this order. */
public enum NodeState {
  READY,
  /** A check was late or has failed. */
  SLOW,
  /** It answers, but is starting or has lost contact with the network. */
  STALE,
  /** It does not answer, or one side refuses the other's certificate. */
  DOWN
}
