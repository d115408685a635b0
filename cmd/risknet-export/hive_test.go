//go:build warehouse && hive

package main

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
	"github.com/risknet/risknet/internal/testkit/installed"
)

func TestHiveReadsTheExportWithTheManualsTables(t *testing.T) {
	libraries := tool(t, "hive")
	installed.Require(t, "java")
	n := startNetwork(t)
	var wantCount, wantSum int64
	for _, p := range n.pay(0, *checks) {
		wantCount += int64(len(p.answers))
		wantSum += int64(len(p.answers)) * p.amount
	}
	n.exportUntilNow(exitDone, "--dir", "warehouse")
	statements := exampleSQL("hive")
	decisions, outcomes := n.files("warehouse/decisions/*/*"), n.files("warehouse/outcomes/*/*")

	for _, version := range []string{"2.3.9", "3.1.3"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			classPath := filepath.Join(libraries, "hive-exec-"+version+".jar") + ":" + filepath.Join(libraries, "common/*")
			got := readWithHive(t, classPath, statements[0], decisions)
			var sum int64
			for _, row := range got {
				sum += int64(row["amount"].(float64))
			}
			if int64(len(got)) != wantCount || sum != wantSum {
				t.Errorf("got %d decisions with the sum %d, want %d with %d", len(got), sum, wantCount, wantSum)
			}
			requireSameRows[rows.Decision](t, got, decisions)
			requireSameRows[rows.Outcome](t, readWithHive(t, classPath, statements[1], outcomes), outcomes)
		})
	}
}

// readWithHive returns the rows of the files, with the columns of a CREATE TABLE statement.
func readWithHive(t *testing.T, classPath, statement string, files []string) (list []map[string]any) {
	_, columns, _ := strings.Cut(statement, "(")
	columns, _, _ = strings.Cut(columns, ")")
	var names, types []string
	for _, column := range regexp.MustCompile(`(\S+) (\S+?),?\s`).FindAllStringSubmatch(columns, -1) {
		names, types = append(names, strings.Trim(column[1], "`")), append(types, column[2])
	}
	args := []string{
		"-XX:TieredStopAtLevel=1", "--add-opens=java.base/java.net=ALL-UNNAMED", // Hive was written for Java 8
		"-cp", classPath, "testdata/HiveReader.java", statement, strings.Join(names, ","), strings.Join(types, ":"),
	}
	var stderr bytes.Buffer
	cmd := exec.Command("java", append(args, files...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &stderr)
	}
	for line := range bytes.Lines(out) {
		list = append(list, decodeRow(t, line))
	}
	return list
}

func decodeRow(t *testing.T, text []byte) (row map[string]any) {
	if err := json.Unmarshal(text, &row); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return row
}

// requireSameRows compares each column that Hive has read with the content of the files.
func requireSameRows[Row any](t *testing.T, got []map[string]any, files []string) {
	var written []Row
	for _, path := range files {
		written = append(written, must(parquet.ReadFile[Row](path))...)
	}
	if len(got) != len(written) || len(got) == 0 {
		t.Fatalf("got %d rows, want %d", len(got), len(written))
	}
	for i := range written {
		want := decodeRow(t, must(json.Marshal(&written[i])))
		for _, column := range []string{"time", "payment_time", "recorded_at"} {
			if text, isSet := want[column].(string); isSet {
				want[column] = float64(must(time.Parse(time.RFC3339, text)).UnixMilli())
			}
		}
		if !reflect.DeepEqual(got[i], want) {
			t.Fatalf("got  %v\nwant %v", got[i], want)
		}
	}
}
