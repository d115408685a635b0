package main

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// quickReleases is how many recent releases the quick tests open besides the first release, so that they
// do not get slower with each release. The long tests open all releases.
const quickReleases = 3

// The current version must open the data saved by each release and find everything in it.
func TestOpenReleasedData(t *testing.T) {
	releases, err := os.ReadDir("testdata")
	if err != nil || len(releases) == 0 {
		t.Fatalf("found no release in testdata: %v", err)
	}
	for i, entry := range releases {
		if i > 0 && i < len(releases)-tier.Count(quickReleases, len(releases)) {
			continue
		}
		r := loadRelease(t, filepath.Join("testdata", entry.Name()))
		t.Run(entry.Name()+"/stopped", func(t *testing.T) {
			t.Parallel()
			n := r.open(t, func(dir string, _ config.Config) { unpackNode(t, r.file(stoppedFile), dir) })
			if r.hasProtocol8Data() {
				wantRecorded(t, r.facts, protocol8Facts)
			}
			if r.hasOwnData() {
				wantRecorded(t, r.facts, protocol9Facts)
			}
			if r.hasProtocol10Data() {
				wantRecorded(t, r.facts, protocol10Facts)
				n.resumeExport(t, r) // before any check adds to the feed
			}
			if r.hasPaymentRecords() {
				wantRecorded(t, r.facts, paymentRecordFacts)
			}
			if r.hasProtocol11Data() {
				wantRecorded(t, r.facts, protocol11Facts)
			}
			if r.hasProtocol12Data() {
				wantRecorded(t, r.facts, protocol12Facts)
			}
			if r.hasEveryCounter() {
				wantRecorded(t, r.facts, slices.Concat(velocityFacts, outcomeFacts(), ownControlFacts(), openTaskFacts))
			}
			n.wantFacts(t, r.facts)
			n.wantAnswers(t, r.answers)
			n.verifyLedger(t)
			// The remaining steps change the data.
			if r.hasProtocol8Data() {
				n.wantKnownPayers(t)
			}
			if r.hasOwnData() {
				n.continueCounting(t)
				n.undoOwnList(t)
			}
			if r.hasProtocol10Data() {
				n.continueAttempts(t)
			}
			if r.hasPaymentRecords() {
				n.continueSplitOrder(t)
			}
			if r.hasProtocol11Data() {
				n.continueVerifiedPayments(t)
				n.continueOutcomes(t)
			}
			if r.hasProtocol12Data() {
				n.continueOnlinePayment(t)
				n.importTermination(t)
			}
			if r.hasEveryCounter() {
				n.continueMonthlyLimit(t)
				n.reportWatchedAgent(t)
			}
			n.makeWritable(t)
			n.provokeAlerts(t, r)
			if r.hasProtocol8Data() {
				n.undoImport(t, r)
			}
		})
		if i < len(releases)-tier.Count(1, len(releases)) {
			continue // the quick tests open the other forms of the data only for the newest release
		}
		t.Run(entry.Name()+"/killed", func(t *testing.T) {
			t.Parallel()
			n := r.open(t, func(dir string, _ config.Config) { unpackNode(t, r.file(killedFile), dir) })
			for _, device := range r.Acknowledged {
				if answer := n.check(t, "device", device); !answer.Listed {
					t.Errorf("the report of %s was acknowledged, but it is not listed", device)
				}
			}
			n.wantFacts(t, withoutTypes(r.facts, factHead, "institution")) // later reports changed the counts in these facts
			n.wantAnswers(t, r.answers)
			n.verifyLedger(t)
			if r.hasProtocol10Data() {
				n.continueAttempts(t)
			}
			if r.hasPaymentRecords() {
				n.continueSplitOrder(t)
			}
			if r.hasProtocol11Data() {
				n.continueVerifiedPayments(t)
				n.continueOutcomes(t)
			}
			if r.hasProtocol12Data() {
				n.continueOnlinePayment(t)
				n.importTermination(t)
			}
			if r.hasEveryCounter() {
				n.continueMonthlyLimit(t)
				n.reportWatchedAgent(t)
			}
		})
		t.Run(entry.Name()+"/backup", func(t *testing.T) {
			t.Parallel()
			n := r.open(t, r.restore(t))
			n.wantRestoredFacts(t, r)
			n.wantAnswers(t, r.answers)
			n.verifyLedger(t)
			if r.hasProtocol10Data() {
				n.continueAttempts(t)
			}
			if r.hasPaymentRecords() {
				n.continueSplitOrder(t)
			}
			if r.hasProtocol11Data() {
				n.continueVerifiedPayments(t)
				n.continueOutcomes(t)
			}
			if r.hasProtocol12Data() {
				n.continueOnlinePayment(t)
				n.importTermination(t)
			}
			if r.hasEveryCounter() {
				n.continueMonthlyLimit(t)
				n.reportWatchedAgent(t)
			}
		})
		if r.hasOwnData() {
			t.Run(entry.Name()+"/folder of backups", func(t *testing.T) {
				t.Parallel()
				n := r.open(t, r.restoreFolder(t))
				n.wantRestoredFacts(t, r)
				n.makeWritable(t)
				n.provokeAlerts(t, r)
			})
		}
	}
}

// A release's client profiles, their logs of sent commands (outboxes) and an auditor's saved proof
// must stay readable.
func TestReadReleasedProfiles(t *testing.T) {
	files, err := filepath.Glob("testdata/*/" + networkFile)
	if err != nil || len(files) == 0 {
		t.Fatalf("found no release in testdata: %v", err)
	}
	for _, file := range files {
		dir := t.TempDir()
		unpack(t, file, dir)
		for _, name := range []string{"hub", "member-1", "third"} {
			profile, err := client.LoadProfile(filepath.Join(dir, "profiles", name+".yaml"))
			if err != nil {
				t.Fatal(err)
			}
			if _, _, err := profile.Signers(); err != nil {
				t.Error(err)
			}
			outbox, err := os.Open(profile.Outbox)
			if err != nil {
				t.Fatal(err)
			}
			defer outbox.Close()
			if sent, err := client.ReadOutbox(outbox); err != nil || len(sent) == 0 {
				t.Errorf("%s: the outbox contains %d commands, %v", name, len(sent), err)
			}
		}
		verifySavedProof(t, filepath.Join(dir, "profiles"))
	}
}

func verifySavedProof(t *testing.T, profiles string) {
	t.Helper()
	auditor, err := client.LoadProfile(filepath.Join(profiles, "auditor.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	key, err := ledger.ParseVerifier(auditor.LogKey)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(profiles, savedProof))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := audit.VerifyProof(text, key); err != nil {
		t.Error(err)
	}
}

// missingInBackups lists the types of facts (pieces of a node's state) that a backup without own data
// does not restore. For example, operators must set the limits for approving requests automatically
// (factPartner) again after a restore.
var missingInBackups = []string{factAlert, factInbox, factForwardedRequest, factDraft, factVerifiedPayerAdvice,
	factPartner, factHabit, factBrake, factLink}

// filesSavedWithBackup are the files that operators saved along with a backup without own data.
var filesSavedWithBackup = []string{"overrides.json", "exceptions.log", "messages", "figures/", "decisions/",
	"shared/escrows", "shared/confirmations"}

// restore returns a function that recovers a node from a backup and its saved files, as an operator
// would.
func (r *release) restore(t *testing.T) func(string, config.Config) {
	return func(dir string, cfg config.Config) {
		backup := filepath.Join(dir, "backup")
		if err := os.WriteFile(backup, gunzip(t, r.file(backupFile)), 0o600); err != nil {
			t.Fatal(err)
		}
		file, err := os.Open(backup)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		if _, err := node.VerifyBackup(t.Context(), file, t.TempDir()); err != nil {
			t.Fatal(err)
		}
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			t.Fatal(err)
		}
		if _, err := node.Restore(t.Context(), cfg, file); err != nil {
			t.Fatal(err)
		}
		// Recover tries to contact the other node, which is unreachable.
		if _, err := node.Recover(t.Context(), cfg, node.RecoverOptions{}, discardLog); err != nil {
			t.Fatal(err)
		}
		if !r.hasOwnData() {
			unpack(t, r.file(stoppedFile), dir, filesSavedWithBackup...)
		}
	}
}

// withoutTypes returns the facts whose type is not among the given types.
func withoutTypes(facts []Fact, types ...string) []Fact {
	return slices.DeleteFunc(slices.Clone(facts), func(f Fact) bool {
		factType, _, _ := strings.Cut(f.ID, " ")
		return slices.Contains(types, factType)
	})
}

// wantFacts fails unless each recorded fact is unchanged. New fields are allowed.
func (n *openedRelease) wantFacts(t *testing.T, facts []Fact) {
	t.Helper()
	others := withoutTypes(facts, factCounters, factPaidToday)
	if n.compareFacts(t, others); len(others) < len(facts) {
		n.convertEveryFact(t)
		n.compareFacts(t, slices.DeleteFunc(slices.Clone(facts), func(f Fact) bool { return len(withoutTypes([]Fact{f}, factCounters, factPaidToday)) > 0 }))
	}
}

func (n *openedRelease) compareFacts(t *testing.T, facts []Fact) {
	t.Helper()
	currentFacts, err := survey(await.Context(t), n.hub, n.localClient, n.now()) // reads the state as facts
	if err != nil {
		t.Fatal(err)
	}
	current := map[string]json.RawMessage{}
	for _, f := range currentFacts {
		current[f.ID] = f.Value
	}
	for _, f := range facts {
		if !isUnchanged(t, current[f.ID], f.Value) {
			t.Errorf("%s changed; want\n%s\ngot\n%s", f.ID, f.Value, current[f.ID])
		}
	}
}

func isUnchanged(t *testing.T, current, earlier json.RawMessage) bool {
	t.Helper()
	if current == nil {
		return false
	}
	var currentValue, earlierValue any
	if err := json.Unmarshal(current, &currentValue); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(earlier, &earlierValue); err != nil {
		t.Fatal(err)
	}
	return equalIgnoringNewFields(currentValue, earlierValue)
}

// equalIgnoringNewFields reports whether current equals earlier, ignoring additional object fields.
func equalIgnoringNewFields(current, earlier any) bool {
	switch earlier := earlier.(type) {
	case map[string]any:
		current, ok := current.(map[string]any)
		for key, value := range earlier {
			ok = ok && equalIgnoringNewFields(current[key], value)
		}
		return ok
	case []any:
		current, ok := current.([]any)
		ok = ok && len(current) == len(earlier)
		for i := 0; ok && i < len(earlier); i++ {
			ok = equalIgnoringNewFields(current[i], earlier[i])
		}
		return ok
	}
	return reflect.DeepEqual(current, earlier)
}

// wantAnswers fails unless every identifier still matches the listings (blacklist entries) that it
// matched in the release. It may match more. If it matches the same listings, the advice must be
// the same.
func (n *openedRelease) wantAnswers(t *testing.T, identifiers []CheckedIdentifier) {
	t.Helper()
	for _, earlier := range identifiers {
		if len(earlier.ReasonListings)+len(earlier.OwnListings)+len(earlier.RelatedListings) == 0 {
			continue
		}
		answer := n.check(t, earlier.Kind, earlier.Text)
		var reasonListings []string
		for _, reason := range answer.Reasons {
			if reason.Listing != "" { // otherwise the reason is a rule
				reasonListings = append(reasonListings, reason.Listing)
			}
		}
		if !containsAll(reasonListings, earlier.ReasonListings) || earlier.Listed && !answer.Listed {
			t.Errorf("%s %q: want the listings %v as reasons, got %v", earlier.Kind, earlier.Text, earlier.ReasonListings, reasonListings)
		}
		earlierAdvice, currentAdvice := mustParseAdvice(t, earlier.Advice), mustParseAdvice(t, answer.Advice)
		if hasOneReportBesideWatchlist(answer) { // up to v0.5.0, the watchlist entry corroborated it
			earlierAdvice = min(earlierAdvice, risk.StepUp)
		}
		if currentAdvice < earlierAdvice || currentAdvice > earlierAdvice && containsAll(earlier.ReasonListings, reasonListings) {
			t.Errorf("%s %q: the advice changed from %s to %s", earlier.Kind, earlier.Text, earlierAdvice, currentAdvice)
		}
		ownListings, relatedListings := n.listings(t, earlier.Kind, earlier.Text)
		if !containsAll(ownListings, earlier.OwnListings) || !containsAll(slices.Concat(ownListings, relatedListings), earlier.RelatedListings) {
			t.Errorf("%s %q: want listings %v and related %v; got %v and %v", earlier.Kind, earlier.Text, earlier.OwnListings, earlier.RelatedListings, ownListings, relatedListings)
		}
	}
}

func hasOneReportBesideWatchlist(answer *apiv1.CheckResponse) bool {
	isWatched := slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.List == "watch" })
	return isWatched && len(answer.Weights) == 1 && answer.Weights[0].Origins == 1 && !answer.Weights[0].Authority
}

func containsAll(ids, wantIDs []string) bool {
	return !slices.ContainsFunc(wantIDs, func(id string) bool { return !slices.Contains(ids, id) })
}

func mustParseAdvice(t *testing.T, name string) risk.Advice {
	t.Helper()
	parsed, err := risk.ParseAdvice(name)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func (n *openedRelease) check(t *testing.T, kind, spelling string) *apiv1.CheckResponse {
	t.Helper()
	var q client.Question
	if err := q.Set(kind, spelling); err != nil {
		t.Errorf("%s %q was accepted by the release, but is refused now: %v", kind, spelling, err)
		return &apiv1.CheckResponse{Advice: risk.Allow.String()}
	}
	answer, err := n.localClient.Check(t.Context(), &q)
	if err != nil {
		t.Fatalf("%s %q: %v", kind, spelling, err)
	}
	return answer
}

func (n *openedRelease) listings(t *testing.T, kindName, spelling string) (ownListings, relatedListings []string) {
	t.Helper()
	kind, err := risk.ParseKind(kindName)
	if err != nil {
		t.Fatal(err)
	}
	own, err := n.localClient.Listings(t.Context(), kind, spelling, 0)
	if err != nil {
		t.Errorf("%s %q: %v", kind, spelling, err)
	}
	related, err := n.localClient.EnclosingListings(t.Context(), kind, spelling)
	if err != nil {
		t.Errorf("%s %q: %v", kind, spelling, err)
	}
	return listingIDs(own), listingIDs(related)
}

func listingIDs(listings []*apiv1.Listing) (ids []string) {
	for _, l := range listings {
		ids = append(ids, l.Id)
	}
	return ids
}

// verifyLedger replays the whole ledger with the current code. The result must match the root hash
// and the stored records.
func (n *openedRelease) verifyLedger(t *testing.T) {
	t.Helper()
	profile := n.hub.Profile()
	address, _ := n.addresses.Load(profile.HTTP)
	log, err := audit.OpenLog(address.(string), profile.LogKey, n.hub.TLSConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	network, err := risk.ParseHash(profile.Network)
	if err != nil {
		t.Fatal(err)
	}
	signed, err := log.Checkpoint(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	replica, _, err := audit.VerifyAt(t.Context(), log, signed, signed.Size, audit.Options{Network: network})
	if err != nil {
		t.Fatalf("the ledger: %v", err)
	}
	if err := errors.Join(replica.Close(), log.VerifyItself(t.Context())); err != nil {
		t.Error(err)
	}
	checkpoint, err := os.ReadFile(filepath.Join(n.profiles, savedCheckpoint))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := audit.Prove(t.Context(), log, nil, checkpoint); err != nil {
		t.Errorf("the ledger is not consistent with the auditor's saved checkpoint: %v", err)
	}
}

// makeWritable raises the protocol if it is too old for reports. That can change the advice.
func (n *openedRelease) makeWritable(t *testing.T) {
	t.Helper()
	ctx := await.Context(t)
	network, err := n.hub.Network(ctx)
	if err == nil && network.Protocol < client.OldestWritableProtocol {
		_, err = client.RaiseProtocol(ctx, n.hub, n.author(t), client.OldestWritableProtocol)
	}
	if err != nil {
		t.Fatal(err)
	}
	await.Condition(t, "the local node has the protocol", func() bool {
		network, err := n.localClient.Network(ctx)
		return err == nil && network.Protocol >= client.OldestWritableProtocol
	})
}

// provokeAlerts blacklists or clears identifiers that the released program saw in payments, and
// expects an alert for each of those payments.
func (n *openedRelease) provokeAlerts(t *testing.T, r *release) {
	t.Helper()
	ctx := await.Context(t)
	hub := n.author(t)
	n.report(t, hub, risk.KindDevice, alertedDevices[1])
	wantedAlerts := map[string]expectedAlert{alertedTransaction(1): {"listed", risk.Allow.String()}}
	var lifted []risk.ListingID
	for _, identifier := range lastOfEachKind(r.answers) {
		id, err := risk.ParseItemID(identifier.OwnListings[0])
		if err != nil {
			t.Fatal(err)
		}
		lifted, wantedAlerts[identifier.TransactionID] = append(lifted, id), expectedAlert{"lifted", identifier.Advice}
	}
	if _, err := client.Lift(ctx, hub, risk.LiftWithdrawn, "", lifted...); err != nil {
		t.Fatal(err)
	}
	errAllReceived := errors.New("all alerts have arrived")
	err := n.localClient.WatchAlerts(ctx, r.LastAlert, true, func(alert *apiv1.Alert) error {
		if wantedAlerts[alert.TransactionId] == (expectedAlert{alert.What, alert.AdviceThen}) {
			delete(wantedAlerts, alert.TransactionId)
		}
		if len(wantedAlerts) == 0 {
			return errAllReceived
		}
		return nil
	})
	if !errors.Is(err, errAllReceived) {
		t.Errorf("there are no alerts about the earlier payments %v: %v", wantedAlerts, err)
	}
}

// expectedAlert holds the kind of change and the advice that the payment originally received.
type expectedAlert struct{ what, earlierAdvice string }

// lastOfEachKind returns, for each kind, the last identifier whose own listing affected the advice.
func lastOfEachKind(identifiers []CheckedIdentifier) []CheckedIdentifier {
	last := map[string]CheckedIdentifier{}
	for _, identifier := range identifiers {
		if len(identifier.OwnListings) > 0 && slices.Contains(identifier.ReasonListings, identifier.OwnListings[0]) && identifier.Advice != risk.Allow.String() {
			last[identifier.Kind] = identifier
		}
	}
	return slices.Collect(maps.Values(last))
}

// report blacklists an identifier.
func (n *openedRelease) report(t *testing.T, sender client.Sender, kind risk.Kind, value string) {
	t.Helper()
	keys, err := n.hub.Keyring(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	template := client.NewReport(kind, n.now())
	rows, err := template.OpenRows(strings.NewReader(value+"\n"), n.now(), client.RowOptions{Format: client.FormatValues, Identity: kind.String()})
	if err != nil {
		t.Fatal(err)
	}
	importer := client.Importer{Template: template, Keys: keys, To: sender}
	if result, err := importer.Run(t.Context(), rows); err != nil || result.Accepted != 1 {
		t.Fatalf("%s: %+v, %v", value, result, err)
	}
}
