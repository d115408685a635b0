package store

import (
	"bytes"
	"context"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/risk"
)

// A permit allows an acquirer (a merchant's bank) to use a payment product. Every institution can
// read permits, so a permit identifies the acquirer only by its public code. It must not reveal any
// merchant, or the pseudonym under which the acquirer reports.
func TestPermitsDoNotRevealReporterOrMerchant(t *testing.T) {
	log := newTestLog()
	codes := risk.InstitutionCodes{Version: 1, List: []risk.InstitutionCodeEntry{{Kinds: risk.KindsWithCodes, Names: []risk.InstitutionName{{Name: "0102"}}}}}
	log.propose(log.hub, &risk.SetInstitutionCodes{Change: codes}, nil, nil)
	log.propose(log.hub, &risk.Permits{Changes: []risk.PermitChange{{Product: "app", Acquirer: "0102", Act: risk.GrantPermit, Until: log.now + day},
		{Product: "palm", Acquirer: "0102", Act: risk.RefusePermit, Reason: risk.PapersMissing}}}, nil, nil)
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	mustApply(t, s, log.entries)
	archive, _ := archiveOf(t, s)
	dir := filepath.Join(t.TempDir(), "state")
	if _, err := ReadArchive(dir, bytes.NewReader(archive), Options{Network: log.network, Logger: discardLogger}); err != nil {
		t.Fatal(err)
	}
	restored := openStore(t, dir, Options{Network: log.network})
	defer mustClose(t, restored)
	for name, s := range map[string]*Store{"state": s, "backup": restored} {
		permits, err := s.Permits()
		if err != nil || len(permits) != 2 || permits[0].Product != "app" || permits[0].Acquirer != "0102" || permits[1].State != risk.PermitRefused {
			t.Errorf("%s: got permits %v, %v", name, permits, err)
		}
		records := 0
		err = s.Records(context.Background(), func(risk.Head) error { return nil }, func(key, value []byte) error {
			if key[0] != risk.TablePermits {
				return nil
			}
			records++
			for _, a := range []author{log.acquirer, log.bank} {
				if bytes.Contains(append(key, value...), a.id[:]) {
					t.Errorf("%s: record %q contains the reporter id %s", name, key, a.id)
				}
			}
			if bytes.Contains(key, []byte("/")) {
				t.Errorf("%s: key %q contains a merchant id", name, key)
			}
			return nil
		})
		if err != nil || records != 2 {
			t.Errorf("%s: got %d records, %v; want 2", name, records, err)
		}
	}
}
