//go:build guides || browser

package console_test

import (
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
	tree "github.com/risknet/risknet/store/ledger"
	"github.com/risknet/risknet/testnet"
)

// newAuditedNetwork starts a network with two nodes and one listing, and returns it with an
// auditor's client.
func newAuditedNetwork(t *testing.T) (*testnet.Local, *client.Client) {
	t.Helper()
	network := newNetwork(t, 2).Local
	if _, err := reportBadMerchant(t, network); err != nil {
		t.Fatal(err)
	}
	auditor, err := network.Client("auditor", "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(auditor.Close)
	return network, auditor
}

// corruptListing flips a bit of the listing directly in one node's database, and returns that
// node's institution.
func corruptListing(t *testing.T, network *testnet.Local) (institution string) {
	t.Helper()
	lastNode := network.Plan.Nodes[len(network.Plan.Nodes)-1]
	if err := network.Kill(lastNode.Name); err != nil {
		t.Fatal(err)
	}
	state := filepath.Join(lastNode.Dir, "data", "state")
	name, err := os.ReadFile(filepath.Join(state, "CURRENT"))
	if err != nil {
		t.Fatal(err)
	}
	db, err := badger.OpenManaged(badger.DefaultOptions(filepath.Join(state, strings.TrimSpace(string(name)))).WithLogger(nil))
	if err != nil {
		t.Fatal(err)
	}
	txn := db.NewTransactionAt(^uint64(0), true)
	defer txn.Discard()
	iterator := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{risk.TableListings}})
	iterator.Rewind()
	key, version := iterator.Item().KeyCopy(nil), iterator.Item().Version()
	value, err := iterator.Item().ValueCopy(nil)
	iterator.Close()
	if err != nil {
		t.Fatal(err)
	}
	value[len(value)/2] ^= 1
	if err := errors.Join(txn.Set(key, value), txn.CommitAt(version, nil), db.Close(), network.Start(lastNode.Name)); err != nil {
		t.Fatal(err)
	}
	if err := network.AwaitReady(await.Context(t), lastNode.Name); err != nil {
		t.Fatal(err)
	}
	return lastNode.Institution
}

func TestAuditorVerifiesAndReadsRealNetwork(t *testing.T) {
	network, auditor := newAuditedNetwork(t)
	web := openConsole(t, auditor, "")
	web.post(200, "verify")
	wantTexts(t, web.waitForPage("verify"), "No problems found", "since the network was created", "as the ledger says", "member-1")
	web.post(200, "verify")
	wantTexts(t, web.waitForPage("verify"), "No problems found", "of them verified earlier")

	page := web.get(200, "ledger?kind=listings")
	wantTexts(t, page, "reported or changed listings", "created 1", `<td class="p2">institution A</td>`)
	_, rest, _ := strings.Cut(page, `<tr><td><a href="`)
	entry, _, _ := strings.Cut(rest, `"`)
	_, entry, _ = strings.Cut(entry, "ledger/")
	wantTexts(t, web.get(200, "ledger/"+entry), "ledger?listing="+entry+".0")
	wantTexts(t, web.get(200, "ledger?listing="+entry+".0"), "created 1")
	wantTexts(t, web.get(200, "listings/"+entry+".0"), "Report details")
	wantTexts(t, web.get(400, "listings/"+entry+".9"), "has no listing with this number")
	page, _ = web.searchFor("91200")
	wantTexts(t, page, "No results for", "The latest ledger entry is ")
	key, err := tree.ParseVerifier(auditor.Profile().LogKey)
	if err != nil {
		t.Fatal(err)
	}
	if proven, err := audit.VerifyProof([]byte(web.get(200, "ledger/"+entry+".json")), key); err != nil || proven.Command.Params.Kind() != risk.KindListings {
		t.Errorf("VerifyProof = %+v, %v; want a listings command", proven, err)
	}

	// Entries are numbered from zero, so an entry's number is the ledger size before it was added.
	wantTexts(t, web.checkPastState("size", entry), "No risk was found", "allow")
	wantTexts(t, web.checkPastState("at", strconv.FormatInt(time.Now().UnixMilli(), 10)), "On the blacklist, with the highest risk level.", "when the ledger had")

	// Withdrawing a listing as a false report erases its contents, so the past answer can no longer
	// be reconstructed.
	size := strconv.FormatUint(network.Node("n1").Head().Size, 10)
	withdrawAsFalseReport(t, network, entry+".0")
	wantTexts(t, web.checkPastState("size", size), "Can no longer be determined", "listing "+entry+".0 was lifted as an error on ")
	wantTexts(t, web.checkPastState("size", entry), "No risk was found", "allow")

	institution := corruptListing(t, network)
	web.post(200, "verify")
	wantTexts(t, web.waitForPage("verify"), "Problems found", "("+institution+"): the node&#39;s records differ from the ledger")
}

// withdrawAsFalseReport withdraws one of the hub's listings as erroneous.
func withdrawAsFalseReport(t *testing.T, network *testnet.Local, listing string) {
	t.Helper()
	hub, err := network.Client("hub", "")
	if err != nil {
		t.Fatal(err)
	}
	defer hub.Close()
	author, err := client.NewAuthor(t.Context(), hub)
	id, parseErr := risk.ParseItemID(listing)
	if err = errors.Join(err, parseErr); err == nil {
		_, err = client.Lift(t.Context(), author, risk.LiftWrongReport, "the wrong shop", id)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// checkPastState checks the listed merchant as of a past moment and waits for the answer.
func (web *webClient) checkPastState(name, moment string) string {
	web.t.Helper()
	response, err := web.client.PostForm(web.baseURL+"then", url.Values{name: {moment}, "role": {"payee"}, "kind": {"merchant"}, "value": {badMerchant}})
	web.readBody(200, response, err)
	_, page, _ := strings.Cut(response.Request.URL.Path, "/then/")
	return web.waitForPage("then/" + page)
}

// The auditor's tutorial sends its readers to this page.
func TestAuditorExportsAnInstitutionsListings(t *testing.T) {
	_, auditor := newAuditedNetwork(t)
	web := openConsole(t, auditor, "")
	wantTexts(t, web.get(200, "ledger?kind=rules"), ") published rule set 1: &#43;", ") activated rule set 1")
	query := "?reporter=" + url.QueryEscape("institution A")
	wantTexts(t, web.get(200, "listings"+query), "Reports by institution A", "listings.csv?reporter=")
	file := web.get(200, "listings.csv"+query)
	if strings.Count(file, "\n") != 2 || !strings.Contains(file, ",institution A,") {
		t.Errorf("got %q, want a header and the institution's listing", file)
	}
	web.get(400, "listings.csv?reporter=nobody")
}
