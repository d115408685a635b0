package client_test

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

const shopRecords = "merchant,company,person,phone,note\n" +
	"acq/1,91350100M000100Y43,CN-ID/11010519491231002X,13800138000,a\n" +
	"acq/2,,CN-ID/11010519491231002X,13900139000,b\n"

// newCaseSource returns a source whose records have several identifiers.
func newCaseSource(t *testing.T, network *fakeNetwork) *testSource {
	source := newSource(t, network, 0)
	source.options, source.importer.Cases = client.RowOptions{Format: client.FormatCSV}, true
	return source
}

func TestRecordWithSeveralIdentifiersIsOneCase(t *testing.T) {
	network := newNetwork(t)
	source := newCaseSource(t, network)
	if got := source.importList(shopRecords); got.err != nil || got.counts() != "read 2 accepted 2 unchanged 0 revised 0 extended 0 rejected 0" {
		t.Fatalf("got %s (%v)", got.counts(), got.err)
	}
	if network.listingCount() != 7 {
		t.Errorf("got %d listings, want 7", network.listingCount())
	}
	if got := source.importList(shopRecords); got.Unchanged != 2 || network.listingCount() != 7 {
		t.Errorf("second import of the file: %s, %d listings", got.counts(), network.listingCount())
	}
	if got := source.importList(strings.Replace(shopRecords, ",a\n", ",c\n", 1)); got.Revised != 1 || got.Unchanged != 1 {
		t.Errorf("record with a new note: %s", got.counts())
	}
	if got := source.importList("merchant,phone\nacq/3,12\n"); got.Rejected != 1 || network.listingCount() != 7 {
		t.Errorf("record with an invalid phone number: %s, %d listings", got.counts(), network.listingCount())
	}
	if got := source.importList("merchant,wallet,chain\nacq/5,0x52908400098527886e0f7030069857d2e4169ee7,eth\n"); got.Accepted != 1 {
		t.Errorf("record with a wallet and its chain: %s %v", got.counts(), got.err)
	}
	if got := source.importList("merchant,phone\nacq/4,13700137000\nacq/4,+86 137 0013 7000\n"); got.Accepted != 1 || got.Unchanged != 1 {
		t.Errorf("record that occurs twice in one file: %s", got.counts())
	}
}

func TestSeveralIdentifiersAreRejectedWithoutCases(t *testing.T) {
	network := newNetwork(t)
	report := client.NewReport(0, time.Now())
	got := importReport(t, network, report, "merchant,phone\nacq/1,13800138000\nacq/2,\n", client.RowOptions{Format: client.FormatCSV})
	if got.Rejected != 1 || got.Accepted != 1 || !strings.Contains(got.rejects[0].Reason, "the record has two identifiers; specify only one") {
		t.Errorf("got %s: %v", got.counts(), got.rejects)
	}
}

// A case is the group of listings from one record. A sync lifts exactly the cases that are no
// longer in the file.
func TestSyncLiftsWholeCases(t *testing.T) {
	network := newNetwork(t)
	source := newCaseSource(t, network)
	source.importList(shopRecords + "acq/3,,,13700137000,c\nacq/4,,,13600136000,d\n")
	withoutLastRecord := shopRecords + "acq/3,,,13700137000,c\n"
	if got := source.syncList(withoutLastRecord); got.err != nil || got.Lifted != 1 || len(network.currentListings(t)) != 8 {
		t.Errorf("a record was removed: lifted %d, %d subjects are listed (%v)", got.Lifted, len(network.currentListings(t)), got.err)
	}
	withOtherPhone := strings.Replace(withoutLastRecord, "13700137000", "13700137001", 1)
	if got := source.syncList(withOtherPhone); got.err != nil || got.Accepted != 1 || got.Lifted != 1 || len(network.currentListings(t)) != 8 {
		t.Errorf("the phone number was changed: %s, lifted %d, %d subjects are listed (%v)", got.counts(), got.Lifted, len(network.currentListings(t)), got.err)
	}
	if got := source.syncList(strings.Replace(withOtherPhone, "13700137001", "", 1)); got.err != nil || got.Lifted != 1 || len(network.currentListings(t)) != 7 {
		t.Errorf("the phone number was removed: %s, lifted %d, %d subjects are listed (%v)", got.counts(), got.Lifted, len(network.currentListings(t)), got.err)
	}
	phoneSource := newSource(t, network, risk.KindPhone)
	if got := phoneSource.syncList("13500135000\n"); got.err != nil || got.Lifted != 0 {
		t.Errorf("sync of a phone list: lifted %d cases of another file, want 0 (%v)", got.Lifted, got.err)
	}
}
