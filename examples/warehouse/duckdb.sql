-- DuckDB views that read the files of risknet-export in place, without repeated rows; see
-- docs/integrate/warehouse.md.
--
-- The last two views read files for queries.sql. "risknet decision tokens" writes tokens.csv.
-- chargebacks.csv comes from your own system, and has a transaction_id column.

SET TimeZone = 'UTC';
CREATE VIEW decisions AS SELECT DISTINCT ON (id) * FROM 'warehouse/decisions/*/*.parquet';
CREATE VIEW outcomes AS SELECT DISTINCT ON (id) * FROM 'warehouse/outcomes/*/*.parquet';
CREATE VIEW subjects AS SELECT id, unnest(subjects).kind AS kind, unnest(subjects).token AS token FROM decisions;
CREATE VIEW matches AS SELECT id, transaction_id, refund, unnest(rules || shadow_rules) AS rule FROM decisions;
CREATE VIEW tokens AS SELECT * FROM read_csv('tokens.csv', header = true, all_varchar = true);
CREATE VIEW chargebacks AS SELECT * FROM read_csv('chargebacks.csv', header = true, all_varchar = true);
