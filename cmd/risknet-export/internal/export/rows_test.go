package export

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
	"google.golang.org/protobuf/encoding/protojson"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet-export/internal/folder"
	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
)

// The tests of rows and folder are here, because each test program that links the API takes seconds to build.

const samplePage = `{"node": "n1", "decisions": [{
  "id": "d1", "atMs": 1798761599999, "node": "n1", "program": "pay", "ownFacts": {"score": "7"},
  "payment": {"transactionId": "T-1", "timeMs": 1798761599000, "amount": 500, "currency": "CNY", "phase": "pre"},
  "subjects": [
    {"kind": "email", "role": "payer", "tokens": [
      {"epoch": 2, "token": "Ag=="}, {"epoch": 1, "token": "AQ=="}, {"kind": "domain", "epoch": 3, "token": "Aw=="}]},
    {"kind": "ip", "role": "other", "tokens": [
      {"epoch": 2, "token": "BA==", "scope": {"length": 32}}, {"epoch": 2, "token": "BQ==", "scope": {"length": 24}}]},
    {"kind": "card", "role": "payer"}],
  "answer": {"advice": "deny", "networkAdvice": "limit", "ownRules": "ab12", "reporters": 2, "shadow": ["own/new"], "reasons": [
    {"listing": "41.1", "caseId": "41.0", "reporter": "ff", "code": 12, "advice": "limit", "text": "secret"},
    {"listing": "42.1", "code": 12, "advice": "observe"}, {"rule": "own/high", "advice": "deny"}]}
}, {"id": "d2", "atMs": 1798761600000, "answer": {"advice": "allow", "unenforced": true}}],
"outcomes": [{"id": "o1", "recordedAtMs": 1798761600000, "outcome": {"decisionId": "d1", "result": "approved", "atMs": 1000, "note": "secret"}}]}`

const sampleRows = `{"Decisions":[
{"id":"d1","time":"2026-12-31T23:59:59.999Z","node":"n1","program":"pay","transaction_id":"T-1",
"payment_time":"2026-12-31T23:59:59.000Z","amount":500,"currency":"CNY","channel":"","scene":"","mcc":"","country":"",
"payer_country":"","phase":"pre","purpose":"","refund":false,"advice":"deny","network_advice":"limit","settlement":"",
"enforced":true,"stale":false,"rules_version":0,"own_rule_set":"ab12","rules":["own/high"],"shadow_rules":["own/new"],
"listing_advice":"limit","risk_codes":[12],"reporters":2,"facts":{"score":"7"},"subjects":[
{"role":"payer","kind":"email","epoch":2,"token":"02","prefix":0},{"role":"payer","kind":"email","epoch":1,"token":"01","prefix":0},
{"role":"other","kind":"ip","epoch":2,"token":"04","prefix":32},{"role":"payer","kind":"card","epoch":0,"token":"","prefix":0}],
"trace_id":"","counters":{}},
{"id":"d2","time":"2027-01-01T00:00:00.000Z","node":"","program":"","transaction_id":"","payment_time":null,"amount":0,
"currency":"","channel":"","scene":"","mcc":"","country":"","payer_country":"","phase":"","purpose":"","refund":false,
"advice":"allow","network_advice":"allow","settlement":"","enforced":false,"stale":false,"rules_version":0,"own_rule_set":"",
"rules":[],"shadow_rules":[],"listing_advice":"","risk_codes":[],"reporters":0,"facts":{},"subjects":[],"trace_id":"","counters":{}}],
"Outcomes":[{"id":"o1","recorded_at":"2027-01-01T00:00:00.000Z","time":"1970-01-01T00:00:01.000Z","node":"n1","decision_id":"d1",
"transaction_id":"","result":"approved"}]}`

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func sampleBatch(t *testing.T) rows.Batch {
	var page apiv1.ReadFeedResponse
	if err := protojson.Unmarshal([]byte(samplePage), &page); err != nil {
		t.Fatal(err)
	}
	return rows.Of(&page)
}

// The columns are promised, so this text may only get further ones.
func TestRowsHaveThePromisedColumnsAndNoNoteOrListing(t *testing.T) {
	if got := string(must(json.Marshal(sampleBatch(t)))); got != strings.ReplaceAll(sampleRows, "\n", "") {
		t.Errorf("got %s", got)
	}
}

func readDay[Row any](dir, day string) (list []Row) {
	for _, path := range must(filepath.Glob(filepath.Join(dir, "day="+day, "*"))) {
		list = append(list, must(parquet.ReadFile[Row](path))...)
	}
	return list
}

func TestFolderShowsRowsByDayOnceTheyAreCommitted(t *testing.T) {
	dir := t.TempDir()
	target := must(folder.Open(dir, filepath.Join(dir, "_scratch")))
	read := func() string {
		decisions := readDay[rows.Decision](dir+"/decisions", "2026-12-31")
		decisions = append(decisions, readDay[rows.Decision](dir+"/decisions", "2027-01-01")...)
		return string(must(json.Marshal(rows.Batch{Decisions: decisions, Outcomes: readDay[rows.Outcome](dir+"/outcomes", "2027-01-01")})))
	}
	if err := target.Write(t.Context(), sampleBatch(t)); err != nil || strings.Contains(read(), "d1") {
		t.Fatalf("got %s before the commit, %v", read(), err)
	}
	if err := target.Commit(t.Context()); err != nil || read() != strings.ReplaceAll(sampleRows, "\n", "") {
		t.Errorf("got %s, %v", read(), err)
	}
	if left := must(os.ReadDir(filepath.Join(dir, "_scratch"))); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

// .ci/hive runs Hive's own reader.
func TestFilesHaveNothingThatHiveRejects(t *testing.T) {
	dir := t.TempDir()
	target := must(folder.Open(dir, filepath.Join(dir, "_scratch")))
	if err := errors.Join(target.Write(t.Context(), sampleBatch(t)), target.Commit(t.Context())); err != nil {
		t.Fatal(err)
	}
	paths := must(filepath.Glob(filepath.Join(dir, "*/day=*/*.parquet")))
	if len(paths) != 5 {
		t.Fatalf("got %v, want two empty files and three with rows", paths)
	}
	for _, path := range paths {
		content := must(os.ReadFile(path))
		footer := must(parquet.OpenFile(bytes.NewReader(content), int64(len(content)))).Metadata()
		for _, column := range footer.Schema {
			if column.TypeLength.Valid {
				t.Errorf("%s: %s has a type_length", path, column.Name)
			}
		}
		for _, group := range footer.RowGroups {
			for _, column := range group.Columns {
				if column.MetaData.Codec != format.Gzip {
					t.Errorf("%s: %v is compressed with %v", path, column.MetaData.PathInSchema, column.MetaData.Codec)
				}
			}
		}
	}
}
