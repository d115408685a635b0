-- Writes payments.csv and outcomes.csv for "risknet replay" and "risknet rules suggest"; see
-- docs/integrate/warehouse.md. It needs the views decisions and outcomes from duckdb.sql.
-- Adapt the token_of columns and the facts to what your checks send.

CREATE MACRO token_of(entries, wanted_role, wanted_kind) AS
  list_filter(entries, lambda s: s.role = wanted_role AND s.kind = wanted_kind AND s.token <> '')[1].token;
COPY (
  SELECT coalesce(nullif(transaction_id, ''), id) AS transaction_id, coalesce(payment_time, time) AS time,
    amount, currency, channel, scene, mcc, country, payer_country, phase, refund,
    token_of(subjects, 'payer', 'card') AS "payer.card", token_of(subjects, 'payer', 'wallet') AS "payer.wallet",
    token_of(subjects, 'payer', 'device') AS "payer.device", token_of(subjects, 'payee', 'merchant') AS "payee.merchant",
    token_of(subjects, 'other', 'ip') AS ip, facts['score'] AS "facts.score"
  FROM decisions
  WHERE (refund OR phase <> 'post') AND purpose NOT IN ('onboarding', 'investigation') AND amount <> 0
) TO 'payments.csv';
COPY (
  SELECT coalesce(nullif(transaction_id, ''), decision_id) AS transaction_id, result, time AS reported FROM outcomes
) TO 'outcomes.csv';
