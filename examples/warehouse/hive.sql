-- Hive tables for the files of risknet-export; see docs/integrate/warehouse.md. Copy the directories
-- decisions and outcomes to your cluster, and adapt each LOCATION.
--
--   * Run MSCK REPAIR TABLE again after you copy the files for a new day.
--   * Partitions are UTC days. A day in Beijing begins at 16:00 in the previous partition, so read both
--     partitions and filter by time.
--   * Times are milliseconds since 1970. Hive 2.3 and 3.1 cannot read them as timestamp.
--   * These tables keep repeated rows, so deduplicate by id in your queries.
--   * The files use gzip.
--
-- The statements and files are tested with the parser and the Parquet row reader of Hive 2.3.9 and 3.1.3,
-- without a cluster.

CREATE EXTERNAL TABLE decisions (
  id string, `time` bigint, node string, program string, transaction_id string, payment_time bigint,
  amount bigint, currency string, channel string, scene string, mcc string, country string, payer_country string,
  phase string, purpose string, refund boolean, advice string, network_advice string, settlement string,
  enforced boolean, stale boolean, rules_version bigint, own_rule_set string,
  rules array<string>, shadow_rules array<string>, listing_advice string, risk_codes array<int>, reporters int,
  facts map<string,string>, subjects array<struct<role:string,kind:string,epoch:int,token:string,prefix:int>>,
  trace_id string, counters map<string,bigint>
) PARTITIONED BY (`day` string) STORED AS PARQUET LOCATION '/warehouse/decisions';
CREATE EXTERNAL TABLE outcomes (
  id string, recorded_at bigint, `time` bigint, node string, decision_id string, transaction_id string, result string
) PARTITIONED BY (`day` string) STORED AS PARQUET LOCATION '/warehouse/outcomes';
MSCK REPAIR TABLE decisions;
MSCK REPAIR TABLE outcomes;
