package store

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// Older nodes refuse an image with a table that they do not know. So the tables of a protocol must
// not change.
const (
	tablesOfProtocol7      = "ACDEFGKMQRScdehijklnoprstuvwy"
	tablesAddedInProtocol8 = "BLTW" // a test of package risk also ties them to protocol 8
)

func TestTablesOfAProtocolDoNotChange(t *testing.T) {
	want := []byte(tablesOfProtocol7 + tablesAddedInProtocol8)
	slices.Sort(want)
	if risk.ProtocolVersion == 8 && string(tables) != string(want) {
		t.Errorf("the tables are %s, and those of protocol 7 with the new ones are %s", tables, want)
	}
}

// If a table is missing in package store, a node that has applied a record of it cannot start
// again.
func TestEachTableOfPackageRiskIsStored(t *testing.T) {
	source, err := os.ReadFile("../risk/record.go")
	if err != nil {
		t.Fatal(err)
	}
	var known []byte
	for _, table := range regexp.MustCompile(`(?m)^\ttable\w+ *= '(.)'`).FindAllSubmatch(source, -1) {
		known = append(known, table[1][0])
	}
	if slices.Sort(known); string(known) != string(tables) {
		t.Errorf("package risk has the tables %s, and %s are stored", known, tables)
	}
}
