-- Selects the payments that "risknet decision report" needs for frauds whose decisions were deleted; see
-- docs/desk/frauds.md. It reads two of your own tables, because exported decisions contain only tokens.
-- findings has a row for each confirmed_fraud or confirmed_good that you have recorded.
--
-- It selects the payees with a finding in the last 30 days, because a run can revise a report only if its
-- payee is in the file. To testify for other payees, your nodes must store decisions for over three days.
--
-- It is tested with DuckDB and ClickHouse. Hive needs each AS for the column titles.

SELECT p.transaction_id AS transaction_id, p.paid_at AS paid_at, p.amount AS amount,
  p.currency AS currency, p.status AS status, p.card AS card, p.merchant AS merchant
FROM payments p
JOIN (
  SELECT d.merchant AS payee, min(d.paid_at) AS first_disputed_at
  FROM payments d JOIN findings f ON f.transaction_id = d.transaction_id
  WHERE f.recorded_at >= CURRENT_DATE - INTERVAL '180' DAY
  GROUP BY d.merchant
  HAVING max(f.recorded_at) >= CURRENT_DATE - INTERVAL '30' DAY
) affected ON affected.payee = p.merchant
WHERE p.paid_at >= affected.first_disputed_at - INTERVAL '28' DAY;
