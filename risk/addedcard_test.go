package risk

import (
	"slices"
	"testing"
)

func reportsWithAddedCard(network *testNetwork, kinds ...Kind) []report {
	reports := newCaseReports(network, nil, append(kinds, KindCard)...)
	reports[len(reports)-1].item.IsAddedCard = true
	return reports
}

func TestAddedCardEndsWithItsAccount(t *testing.T) {
	liftAlone := func(n *testNetwork, id ListingID) { n.lift(acquirer, id, LiftKeepingCase) }
	notMe := func(n *testNetwork, id ListingID) {
		n.fileComplaint(wallet, id, "one", NotMe)
		n.answerComplaint(acquirer, "one", Concede)
	}
	all := []Kind{KindAccount, KindCard, KindPhone}
	for name, c := range map[string]struct {
		target      Kind
		act         func(*testNetwork, ListingID)
		isOtherCard bool
		want        []Kind
	}{
		"lift of the account":        {target: KindAccount, act: liftAlone, want: []Kind{KindPhone}},
		"lift of the card":           {target: KindCard, act: liftAlone, want: []Kind{KindAccount, KindPhone}},
		"lift of the phone":          {target: KindPhone, act: liftAlone, want: []Kind{KindAccount, KindCard}},
		"not_me about the account":   {target: KindAccount, act: notMe, want: []Kind{KindPhone}},
		"not_me about the card":      {target: KindCard, act: notMe, want: []Kind{KindPhone}},
		"not_me about the phone":     {target: KindPhone, act: notMe, want: []Kind{KindAccount, KindCard}},
		"lift beside another card":   {target: KindAccount, act: liftAlone, isOtherCard: true, want: []Kind{KindCard, KindPhone}},
		"not_me beside another card": {target: KindAccount, act: notMe, isOtherCard: true, want: []Kind{KindCard, KindPhone}},
		"undo of a lift": {target: KindAccount, want: all, act: func(n *testNetwork, id ListingID) {
			from := len(n.log)
			liftAlone(n, id)
			n.sendUndo(n.undoCommand(from, id))
		}},
		"lift after a report of the card itself": {target: KindAccount, want: []Kind{KindCard, KindPhone}, act: func(n *testNetwork, id ListingID) {
			n.publish(acquirer, 1, reportOn(KindCard, 1, n.now))
			liftAlone(n, id)
		}},
		"newer report of only the account": {target: KindAccount, want: all, act: func(n *testNetwork, id ListingID) {
			reports := reportsWithAddedCard(n, KindAccount)
			reports[0].item.SourceDate = n.listing(id).Item.SourceDate + 1
			n.publish(acquirer, 1, reports...)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			network := newTestNetwork(t)
			network.raiseProtocol(firstProtocolWithAddedCards)
			reports := reportsWithAddedCard(network, KindAccount, KindPhone)
			reports[2].item.IsAddedCard = !c.isOtherCard
			network.publish(acquirer, 1, reports...)
			c.act(network, network.currentListings(c.target, 1)[0].ID)
			got := slices.DeleteFunc(slices.Clone(all), func(kind Kind) bool { return len(network.currentListings(kind, 1)) == 0 })
			if !slices.Equal(got, c.want) {
				t.Errorf("got current listings of %v, want %v", got, c.want)
			}
			for _, hasBodies := range []bool{true, false} {
				replayed := network.replay(t, true, func(int, ItemID) bool { return hasBodies })
				for _, l := range replayed.listings() {
					if !slices.Equal(l.appendTo(nil), network.listing(l.ID).appendTo(nil)) {
						t.Errorf("replay with bodies=%t: listing %s differs", hasBodies, l.ID)
					}
				}
			}
		})
	}
}

func TestAddedCardNeedsItsProtocolAndAnAccount(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(firstProtocolWithAddedCards - 1)
	reports := reportsWithAddedCard(network, KindAccount)
	account, accountBody := reports[0].itemAndBody(t)
	card, cardBody := reports[1].itemAndBody(t)
	network.mustRefuse(network.command(acquirer, 1, &Listings{}, account, card), []Body{accountBody, cardBody}, Malformed)

	network = newTestNetwork(t)
	network.raiseProtocol(firstProtocolWithAddedCards)
	if out := network.publish(acquirer, 1, reportsWithAddedCard(network, KindPhone)...).Outcomes[0]; out.Refusal != BadField {
		t.Errorf("without an account: got %+v, want bad_field", out)
	}
}
