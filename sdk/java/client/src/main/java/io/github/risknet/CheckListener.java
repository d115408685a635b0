package io.github.risknet;

/** Gets the result of each check that was sent. In shadow, this is where the advice arrives. */
@FunctionalInterface
public interface CheckListener {
  /** Runs on several threads, and should be quick. In enforce, the check waits for it. */
  void onResult(Payment payment, Result result);
}
