-- ClickHouse tables for the files of risknet-export; see docs/integrate/warehouse.md.
-- With final = 1, queries see each repeated row only once.
--
-- The last two views read files for queries.sql. "risknet decision tokens" writes tokens.csv.
-- chargebacks.csv comes from your own system, and has a transaction_id column.

CREATE TABLE decisions (
  id String, time DateTime64(3, 'UTC'), node LowCardinality(String), program LowCardinality(String),
  transaction_id String, payment_time Nullable(DateTime64(3, 'UTC')), amount Int64, currency LowCardinality(String),
  channel String, scene String, mcc String, country String, payer_country String,
  phase LowCardinality(String), purpose LowCardinality(String), refund Bool,
  advice LowCardinality(String), network_advice LowCardinality(String), settlement String, enforced Bool, stale Bool,
  rules_version Int64, own_rule_set String, rules Array(String), shadow_rules Array(String),
  listing_advice String, risk_codes Array(Int32), reporters Int32, facts Map(String, String),
  subjects Array(Tuple(role String, kind String, epoch Int32, token String, prefix Int32)), trace_id String,
  counters Map(String, Int64)
) ENGINE = ReplacingMergeTree PARTITION BY toYYYYMM(time) ORDER BY id;
CREATE TABLE outcomes (
  id String, recorded_at DateTime64(3, 'UTC'), time DateTime64(3, 'UTC'), node LowCardinality(String),
  decision_id String, transaction_id String, result LowCardinality(String)
) ENGINE = ReplacingMergeTree PARTITION BY toYYYYMM(recorded_at) ORDER BY (decision_id, id);
INSERT INTO decisions SELECT * FROM file('warehouse/decisions/*/*.parquet');
INSERT INTO outcomes SELECT * FROM file('warehouse/outcomes/*/*.parquet');
SET final = 1;
CREATE VIEW subjects AS SELECT id, subject.kind AS kind, subject.token AS token FROM decisions ARRAY JOIN subjects AS subject;
CREATE VIEW matches AS SELECT id, transaction_id, refund, arrayJoin(arrayConcat(rules, shadow_rules)) AS rule FROM decisions;
CREATE VIEW tokens AS SELECT * FROM file('tokens.csv', CSVWithNames, 'token String');
CREATE VIEW chargebacks AS SELECT * FROM file('chargebacks.csv', CSVWithNames, 'transaction_id String');
