package io.github.risknet;

/** Whether risknet's advice decides about payments. There is no default. */
public enum Mode {
  /** Your own system decides. A check returns at once, and its advice goes to the listeners. */
  SHADOW,
  /** A check waits for the advice. */
  ENFORCE
}
