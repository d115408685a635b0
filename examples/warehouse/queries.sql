-- Example queries for ClickHouse and DuckDB. Run views.sql first.

-- The history of one payment.
SELECT * FROM (
  SELECT time, node, advice AS event FROM decisions WHERE transaction_id = 'T-1'
  UNION ALL SELECT time, node, result FROM outcomes WHERE transaction_id = 'T-1'
) ORDER BY time;

-- One month of payments for the merchant in tokens.csv.
SELECT advice, currency, count(*) AS payments, sum(amount) AS total FROM payments
WHERE paid_at >= '2026-12-01' AND paid_at < '2027-01-01'
  AND id IN (SELECT id FROM subjects WHERE token IN (SELECT token FROM tokens))
GROUP BY advice, currency ORDER BY advice, currency;

-- Each rule's precision. Record confirmed_good outcomes too, or every rule has a precision of 100%.
-- A late chargeback has a decision_id that matches no decision, so the query also consults chargebacks.csv
-- for payments that have no finding and were not declined.
WITH results AS (
  SELECT payment, max(c.transaction_id IN (SELECT transaction_id FROM chargebacks)) AS is_in_file,
    argMax(CASE WHEN result IN ('approved', 'declined', 'reversed') THEN result END, (o.time, recorded_at)) AS auth,
    argMax(CASE WHEN result NOT IN ('approved', 'declined', 'reversed', '') THEN result END, (o.time, recorded_at)) AS latest
  FROM checks AS c LEFT JOIN outcomes AS o ON o.decision_id = c.id GROUP BY payment
), labels AS (
  SELECT payment, CASE WHEN latest IS NOT NULL THEN latest <> 'confirmed_good'
    WHEN is_in_file AND coalesce(auth, '') NOT IN ('declined', 'reversed') THEN true END AS is_fraud
  FROM results
)
SELECT rule, count(*) AS payments, count(is_fraud) AS findings, count(CASE WHEN is_fraud THEN 1 END) AS fraudulent,
  CASE WHEN findings >= 20 THEN round(fraudulent / findings, 3) END AS precision
FROM (SELECT DISTINCT rule, payment FROM matches JOIN checks USING (id)) AS hits JOIN labels USING (payment)
GROUP BY rule ORDER BY rule;

-- Stopped payments by hour.
SELECT date_trunc('hour', paid_at) AS hour, count(*) AS payments,
  count(CASE WHEN is_stopped THEN 1 END) AS stopped
FROM payments GROUP BY hour ORDER BY hour;

-- Payments that two nodes checked.
SELECT transaction_id, count(DISTINCT node) AS nodes, count(*) AS checks FROM checks
GROUP BY payment, transaction_id HAVING nodes > 1 ORDER BY transaction_id;
