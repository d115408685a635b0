-- Views that count each payment once, however often it was checked. Run clickhouse.sql or duckdb.sql first.
--
-- They identify a payment by its transaction id, currency, merchant and card. That is simpler than the
-- node's rule, so figures can differ from "risknet decision compare":
--
--   * Payments that share these four values count once, even if they differ in amount, day or account, or
--     if the earlier payment was already approved. A placeholder such as N/A is treated as an id.
--   * Each check without an id counts as a payment. A payment can also count twice if the token key
--     changes between its checks.
--   * The amount and advice come from the last check, even if that check was denied, over a limit, or
--     loaded from a file.

-- checks leaves out refunds, checks in the phase post, and checks for onboarding or investigations.
CREATE VIEW checks AS SELECT *, coalesce(nullif(transaction_id, ''), id) AS order_id,
  concat_ws('/', order_id, currency,
    coalesce(merchant, max(merchant) OVER (PARTITION BY order_id), ''),
    coalesce(card, max(card) OVER (PARTITION BY order_id, merchant), '')) AS payment
FROM decisions LEFT JOIN (
  SELECT id, min(CASE WHEN kind = 'merchant' THEN token END) AS merchant,
    min(CASE WHEN kind = 'card' THEN token END) AS card
  FROM subjects WHERE token <> '' GROUP BY id
) AS parties USING (id)
WHERE phase = 'in' OR (phase = 'pre' AND purpose NOT IN ('onboarding', 'investigation')
  AND (amount <> 0 OR transaction_id <> ''));

-- payments keeps each payment's last check, and adds the payment time and whether any check stopped it.
CREATE VIEW payments AS SELECT *,
  min(coalesce(payment_time, time)) OVER (PARTITION BY payment) AS paid_at,
  max(advice NOT IN ('allow', 'observe')) OVER (PARTITION BY payment) AS is_stopped
FROM checks QUALIFY row_number() OVER (PARTITION BY payment ORDER BY time DESC, id DESC) = 1;
