package io.github.risknet;

/** How a payment has ended. */
public enum Outcome {
  APPROVED,
  DECLINED,
  CHARGED_BACK,
  CONFIRMED_FRAUD,
  CONFIRMED_GOOD,
  DISPUTE_WON,
  /** A reversal or void, which frees the payer's limits even after an approval. */
  REVERSED
}
