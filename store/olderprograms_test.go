package store

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// tablesOfProtocol2 lists the key prefixes of the tables known to protocol 2 binaries. Those
// binaries count the records in these tables, and reject a state if the result differs from the
// stored total, meta.smallTableRecords.
const tablesOfProtocol2 = "cdehiklnoprstuvwy"

func TestProtocol2BinariesRejectNewerState(t *testing.T) {
	s, log := openStore(t, t.TempDir(), Options{}), newTestLogWithProtocol(2)
	defer mustClose(t, s)
	isRefused := func() bool {
		recordCount := 0
		for table, records := range s.committed.Load().smallTables {
			if strings.IndexByte(tablesOfProtocol2, table) >= 0 {
				recordCount += len(records)
			}
		}
		return uint64(recordCount) != s.committed.Load().smallTableRecords
	}
	log.propose(log.hub, &risk.RaiseProtocol{Version: 3}, nil, nil)
	mustApply(t, s, log.entries)
	if isRefused() {
		t.Fatal("the state is already refused before StopOlderPrograms")
	}
	from := len(log.entries)
	// This command stores an empty list of institution codes, in a table that protocol 2 does not know.
	log.propose(log.hub, risk.StopOlderPrograms(), nil, nil)
	mustApply(t, s, log.entries[from:])
	if codes, err := s.InstitutionCodes(); !isRefused() || err != nil || codes.Version != 1 || len(codes.List) > 0 {
		t.Errorf("want a refused state and an empty code list of version 1; got codes %+v, %v", codes, err)
	}
}
