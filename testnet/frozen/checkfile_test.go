//go:build upgrade

package main

import (
	"encoding/json"
	"path/filepath"
	"slices"
)

// checkFile returns the identifiers with a program's answers. It checks them all in one file, because
// starting a program takes far longer than a check. Each identifier needs a transaction id, or its row
// may be taken for a remark.
func (n *mixedNetwork) checkFile(program, profile string, identifiers []CheckedIdentifier) []CheckedIdentifier {
	n.t.Helper()
	var payments []map[string]string
	for _, identifier := range identifiers {
		payments = append(payments, map[string]string{"transaction_id": identifier.TransactionID, identifier.Kind: identifier.Text})
	}
	file := filepath.Join(n.dir, "payments.ndjson")
	if err := writeLines(file, payments); err != nil {
		n.t.Fatal(err)
	}
	// The command fails if it refuses one row, so only its output counts.
	output, runErr := n.command(program, profile, "check", "--format", "ndjson", "--no-subjects", "--file", file, "-o", "json").Output()
	var rows []struct {
		reply
		Error string `json:"error"`
	}
	if err := json.Unmarshal(output, &rows); err != nil || len(rows) != len(identifiers) {
		n.t.Fatalf("got %d answers to %d rows: %v, %v: %.1000s", len(rows), len(identifiers), runErr, err, output)
	}
	answered := slices.Clone(identifiers)
	for i, row := range rows {
		answered[i].IsRefused = row.Error != ""
		answered[i].setAnswer(row.reply)
	}
	return answered
}
