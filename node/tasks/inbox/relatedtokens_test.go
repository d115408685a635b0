package inbox

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

func (inbox *testInbox) reportKind(kind risk.Kind, token risk.Token) risk.ListingID {
	content := risk.ListingBody{Token: token, Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
	data, err := content.Encode()
	requireNoError(inbox.t, err)
	body := risk.NewBody(data)
	item := risk.Item{Op: risk.ItemPublish, Kind: kind, Code: 12, Level: 2, List: risk.ListBlack,
		Expiry: inbox.At.Add(24 * time.Hour).UnixMilli(), Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()}
	inbox.Apply(inbox.Members[0], &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
	requireNoError(inbox.t, inbox.updateEntries(inbox.t.Context()))
	return risk.ListingID{Leaf: inbox.Store.Head().Size - 1}
}

// accountsWithCards returns a request for the accounts 0 to count-1, whose cards follow them.
func accountsWithCards(count int) *apiv1.WatchSubjectsRequest {
	request := &apiv1.WatchSubjectsRequest{Anew: true, Tokens: newTokens(0, count)}
	for i, card := range newTokens(count, count) {
		request.Related = append(request.Related, &apiv1.RelatedToken{Subject: request.Tokens[i].Token, Token: card.Token})
	}
	return request
}

func TestAccountAndItsCardShareOneEntry(t *testing.T) {
	inbox, request := newTestInbox(t, acquirerID), accountsWithCards(1)
	_, err := inbox.watch(request, risk.KindAccount)
	requireNoError(t, err)
	account := store.Key{Kind: risk.KindAccount, Token: risk.Token(request.Tokens[0].Token)}

	inbox.reportKind(risk.KindCard, risk.Token(request.Related[0].Token))
	inbox.wantOpenEntries("with a listed card", "subject_listed new 0")
	if kind := inbox.Get(subjectEntryID(account)).Kind; kind != "card" {
		t.Errorf("the entry leads to the %s, which is not listed", kind)
	}
	listing := inbox.reportKind(risk.KindAccount, account.Token)
	inbox.wantOpenEntries("with both listed", "subject_listed new 0")
	inbox.Change(inbox.Members[0], risk.ItemLift, risk.LiftWithdrawn, listing)
	requireNoError(t, inbox.updateEntries(t.Context()))
	inbox.wantOpenEntries("with the account lifted", "subject_listed new 0")

	inbox.At = inbox.At.Add(48 * time.Hour)
	inbox.scheduleSubjectRecheck()
	requireNoError(t, inbox.updateEntries(t.Context()))
	inbox.wantOpenEntries("after the card's listing has expired", "subject_cleared new 0")
}

func TestRelatedTokensAreStoredAndReplacedButNotCounted(t *testing.T) {
	watcher, request := newTestWatcher(t), accountsWithCards(maxRecordSubjects+1)
	request.Total = maxWatched
	if count, err := watcher.watch(request, risk.KindAccount); count != len(request.Tokens) || err != nil {
		t.Fatalf("got %d subjects, error %v", count, err)
	}
	_, err := watcher.watch(&apiv1.WatchSubjectsRequest{Anew: true}, risk.KindCard)
	requireNoError(t, err)
	if watcher.restart(); len(watcher.related.subjects) != len(request.Related) || len(watcher.watched) != len(request.Tokens) {
		t.Errorf("got %d subjects and %d cards after a restart", len(watcher.watched), len(watcher.related.subjects))
	}
	_, err = watcher.watch(accountsWithCards(2), risk.KindAccount)
	requireNoError(t, err)
	for range 2 {
		if len(watcher.related.subjects) != 2 || len(watcher.related.bySubject) != 2 {
			t.Errorf("got %d cards after the list was replaced", len(watcher.related.subjects))
		}
		watcher.restart()
	}
}
