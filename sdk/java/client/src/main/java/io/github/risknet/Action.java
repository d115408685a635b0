package io.github.risknet;

/** What to do with a payment; see docs/integrate/answer.md. */
public enum Action {
  /** Go on as without risknet. */
  OWN_SYSTEM_DECIDES,
  /** Authorize. */
  ALLOW,
  /** Authorize, and mark the payment for review. */
  OBSERVE,
  /** Verify the payer, and authorize if that succeeds. */
  STEP_UP,
  /** Limit the amount, and possibly verify the payer; see {@link Result#duties}. */
  LIMIT,
  /** Authorize, and settle with the merchant later. */
  DELAY_SETTLEMENT,
  /** Authorize, and hold the merchant's money. */
  HOLD_FUNDS,
  /** Refuse. */
  DENY;

  static Action ofAdvice(String advice, Action ifUnknown) {
    for (Action action : values()) {
      if (action != OWN_SYSTEM_DECIDES && Json.word(action).equals(advice)) {
        return action;
      }
    }
    return ifUnknown;
  }
}
