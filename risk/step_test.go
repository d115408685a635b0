package risk

import (
	"crypto/sha256"
	"errors"
	"slices"
	"testing"
)

func sha(data []byte) Hash { return sha256.Sum256(data) }

func TestRepeatedCommandGetsItsFirstOutcome(t *testing.T) {
	network := newTestNetwork(t)
	item, body := reportOn(KindPhone, 1, network.now).itemAndBody(t)
	good := network.sign(network.command(acquirer, 1, &Listings{}, item), []Body{body})
	bad := network.sign(network.command(acquirer, 1, &Admit{Reporter: ID{1}, Role: RoleMember, Keys: acquirer.publicKeys()}), nil)
	firstLeaf := uint64(len(network.log))
	network.apply(good)
	network.apply(bad)
	network.lift(acquirer, ListingID{Leaf: firstLeaf}, LiftWithdrawn)
	for i, signed := range []*Signed{good, bad} {
		before := network.state.digest()
		network.now += 30 * minute
		again := network.apply(signed)
		if again.Leaf || again.First == nil || again.First.Leaf != firstLeaf+uint64(i) || network.state.digest() != before {
			t.Errorf("the second time: %+v", again)
		}
	}
	if res := network.apply(good); res.First.Outcomes[0].Status != Created {
		t.Errorf("the first outcome is %v", res.First.Outcomes)
	}
	if res := network.apply(bad); res.First.Refusal != NotPermitted {
		t.Errorf("the first refusal is %v", res.First.Refusal)
	}
}

func TestRepeatedFoundingGetsItsFirstOutcome(t *testing.T) {
	network := newTestNetwork(t)
	founding := &Signed{Header: network.log[0].leaf.Header, Signatures: network.log[0].leaf.Signatures}
	if res := network.apply(founding); res.First == nil || res.First.Leaf != 0 || res.Leaf {
		t.Fatalf("got %+v", res)
	}
	other := foundingParams()
	other.Name = "another"
	network.id = Hash{}
	if res := network.mustRefuse(network.command(hub, 2, other), nil, WrongNetwork); res.Leaf {
		t.Fatal("another founding became a leaf")
	}
}

// A relay or a leader may change a command that it passes on. The changed command must leave no
// trace, so that the original one is still accepted afterwards.
func TestChangedCommandLeavesNoTrace(t *testing.T) {
	network := newTestNetwork(t)
	item, body := reportOn(KindPhone, 1, network.now).itemAndBody(t)
	other, otherBody := reportOn(KindPhone, 2, network.now).itemAndBody(t)
	c := network.command(acquirer, 1, &Listings{}, item, other)
	c.Signers = append(c.Signers, hub.signers(1)...)
	signed := network.sign(c, []Body{body, otherBody})
	for name, f := range map[string]struct {
		change func(*Signed)
		want   Refusal
	}{
		"a signature taken off":   {func(s *Signed) { s.Signatures = s.Signatures[:1] }, BadSignature},
		"all taken off":           {func(s *Signed) { s.Signatures = nil }, BadSignature},
		"one too many":            {func(s *Signed) { s.Signatures = append(s.Signatures, s.Signatures[0]) }, BadSignature},
		"signatures reordered":    {func(s *Signed) { slices.Reverse(s.Signatures) }, BadSignature},
		"a bit of a signature":    {func(s *Signed) { s.Signatures[1][3] ^= 1 }, BadSignature},
		"a bit of the time":       {func(s *Signed) { s.Header[1+32+16+7] ^= 1 }, BadSignature},
		"a bit of an item":        {func(s *Signed) { s.Header[len(s.Header)-40] ^= 1 }, BadSignature},
		"another network":         {func(s *Signed) { s.Header[1] ^= 1 }, WrongNetwork},
		"bodies swapped":          {func(s *Signed) { slices.Reverse(s.Bodies) }, BodyMismatch},
		"a body taken out":        {func(s *Signed) { s.Bodies[1] = Body{} }, BodyMismatch},
		"a body too few":          {func(s *Signed) { s.Bodies = s.Bodies[:1] }, BodyMismatch},
		"a body too many":         {func(s *Signed) { s.Bodies = append(s.Bodies, NewBody(nil)) }, BodyMismatch},
		"another salt":            {func(s *Signed) { s.Bodies[0].Salt[0] ^= 1 }, BodyMismatch},
		"a byte after the header": {func(s *Signed) { s.Header = append(s.Header, 0) }, Malformed},
	} {
		t.Run(name, func(t *testing.T) {
			changed, err := DecodeSigned(signed.Encode())
			if err != nil {
				t.Fatal(err)
			}
			f.change(changed)
			before := network.state.digest()
			if res := network.apply(changed); refusalKindOf(res) != f.want || res.Leaf || network.state.digest() != before {
				t.Errorf("got %s, leaf %t; want %s and no trace", refusalKindOf(res), res.Leaf, f.want)
			}
			if _, err := Verify(network.state, changed, network.now); err == nil {
				t.Error("the courtesy check lets it pass")
			}
		})
	}
	if _, err := Verify(network.state, signed, network.now); err != nil {
		t.Errorf("the courtesy check: %v", err)
	}
	if res := network.apply(signed); res.Refusal != nil {
		t.Errorf("the author's own bytes: %v", res.Refusal)
	}
}

func TestTimeOfAnEntryMustBePlausible(t *testing.T) {
	for name, c := range map[string]struct {
		time, notAfter int64 // beside the network's time
		want           Refusal
	}{
		"now":                     {0, 0, Accepted},
		"exactly 5 minutes ahead": {5 * minute, 5 * minute, Accepted},
		"a millisecond more":      {5*minute + 1, 6 * minute, TooNew},
		"not after now":           {-hour, 0, Accepted},
		"not after just before":   {-hour, -1, TooOld},
		"24 hours old and valid":  {-day, 0, Accepted},
	} {
		t.Run(name, func(t *testing.T) {
			network := newTestNetwork(t)
			item, body := reportOn(KindPhone, 1, network.now).itemAndBody(t)
			command := network.command(acquirer, 1, &Listings{}, item)
			command.Time, command.NotAfter = network.now+c.time, network.now+c.notAfter
			signed := network.sign(command, []Body{body})
			before := network.state.digest()
			if _, err := Verify(network.state, signed, network.now); (err == nil) != (c.want == Accepted) {
				t.Errorf("the courtesy check: %v", err)
			}
			res := network.apply(signed)
			if refusalKindOf(res) != c.want {
				t.Fatalf("got %s (%v), want %s", refusalKindOf(res), res.Refusal, c.want)
			}
			if c.want != Accepted && (res.Leaf || network.state.digest() != before) {
				t.Error("a command outside its time left a trace: anybody could fill the ledger with old ones")
			}
		})
	}
}

func TestOnlyAcceptedCommandsMoveTheTime(t *testing.T) {
	network := newTestNetwork(t)
	clock := func() int64 {
		c, err := LoadClock(network.state)
		if err != nil {
			t.Fatal(err)
		}
		return c.Time
	}
	previous := clock()
	network.now += hour
	network.mustRefuse(network.command(acquirer, 1, newNodeRecord(1, Voter)), nil, NotPermitted)
	if clock() != previous {
		t.Error("a refused command moved the time")
	}
	ahead := network.now
	network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now))
	if previous = clock(); previous < ahead {
		t.Error("an accepted command did not move the time")
	}
	network.now -= 30 * minute
	network.publish(acquirer, 1, reportOn(KindPhone, 2, network.now))
	if clock() != previous {
		t.Error("a stamp in the past moved the time")
	}
	network.now = 1<<63 - 1
	if res, err := Step(network.state, &Entry{At: network.now, Signed: network.sign(&Command{Network: network.id, Author: acquirer.id, Time: previous, NotAfter: previous + hour,
		Signers: acquirer.signers(1), Params: &RetireKey{Reporter: acquirer.id}}, nil)}, 99, nil); err != nil || refusalKindOf(res) != TooOld {
		t.Errorf("a stamp at the end of time: %s, %v", refusalKindOf(res), err)
	}
}

// A wrong time moves the network a year ahead, so outcomes are deleted. Then a quorum of the hub
// resets the time. Commands that were signed before must still not be applied twice.
func TestResetOfTheTimeAllowsNoRepetition(t *testing.T) {
	network := newTestNetwork(t)
	item, body := reportOn(KindPhone, 1, network.now).itemAndBody(t)
	published := network.sign(network.command(acquirer, 1, &Listings{}, item), []Body{body})
	network.apply(published)
	network.lift(acquirer, ListingID{Leaf: uint64(len(network.log) - 1)}, LiftWrongReport)
	right := network.now
	network.now += 366 * day
	network.publish(acquirer, 1, reportOn(KindPhone, 2, network.now))
	network.now = right
	reset := func(count uint32) *Command {
		c := network.command(hub, 2, &ResetTime{Time: right + minute, Count: count})
		c.Time, c.NotAfter = right+minute, right+2*minute
		return c
	}
	first := network.sign(reset(0), nil)
	if res := network.mustRefuse(reset(1), nil, NothingToDo); res.Leaf {
		t.Error("a refused reset became a leaf; it stands outside the time rule and could be sent for ever")
	}
	if res := network.apply(first); res.Refusal != nil {
		t.Fatal(res.Refusal)
	}
	if clock, _ := LoadClock(network.state); clock.Time != right+minute || clock.Floor != right+minute {
		t.Fatalf("the clock shows %+v", clock)
	}
	network.now = right + 2*minute
	delete(network.state.records, string((&CommandOutcome{ID: published.ID()}).key())) // as if it had been swept already
	if res := network.apply(published); refusalKindOf(res) != TooOld || res.Leaf {
		t.Errorf("a listing that was lifted came back: %s", refusalKindOf(res))
	}
	network.publish(acquirer, 1, reportOn(KindPhone, 3, network.now))
	network.now += 2 * day
	network.publish(acquirer, 1, reportOn(KindPhone, 4, network.now))
	if res := network.apply(first); res.First == nil && refusalKindOf(res) != NothingToDo {
		t.Errorf("the reset again: %+v", res)
	}
}

func TestInvalidResetsOfTheTimeAreRefused(t *testing.T) {
	network := newTestNetwork(t)
	right := network.now
	for name, c := range map[string]struct {
		signed, to int64
	}{
		"a time to come":         {right + hour, right + hour},
		"far from when it's set": {right - hour, right - 2*hour},
		"before 1970":            {1, -1},
		"the end of time":        {right, 1<<63 - 1},
	} {
		command := network.command(hub, 2, &ResetTime{Time: c.to})
		command.Time, command.NotAfter = c.signed, c.signed
		if res := network.mustRefuse(command, nil, BadField); res.Leaf {
			t.Errorf("%s: a refused reset became a leaf", name)
		}
	}
}

// Each leaf deletes at most 64 old outcomes and 64 listings past their retention, in the order of
// (due time, key).
func TestEachLeafSweepsAtMostSixtyFour(t *testing.T) {
	network := newTestNetwork(t)
	for i := range 100 {
		r := reportOn(KindPhone, uint64(i), network.now)
		r.item.Expiry = network.now + day + int64((i*37)%100)*minute
		network.publish(acquirer, 1, r)
	}
	network.now += day + 100*minute + RetentionMillis + hour
	for network.state.count(TableListings) > 1 {
		want := map[byte][]string{}
		for _, table := range []byte{TableCommandOutcomes, TableListings} {
			due, err := network.state.Due(table, network.now, MaxRemovals)
			if err != nil {
				t.Fatal(err)
			}
			for _, key := range due {
				want[table] = append(want[table], string(key))
			}
		}
		before := network.state.clone()
		network.mustAccept(network.command(hub, 1, newNodeRecord(1, NonVoter)), nil)
		for table, keys := range want {
			var gone []string
			for key := range before.records {
				if _, remains := network.state.records[key]; !remains && key[0] == table {
					gone = append(gone, key)
				}
			}
			slices.Sort(gone)
			slices.Sort(keys)
			if !slices.Equal(gone, keys) {
				t.Fatalf("table %c: %d were removed, %d were due first", table, len(gone), len(keys))
			}
		}
		if len(want[TableListings]) == 0 {
			break
		}
	}
	if left := network.state.count(TableListings); left != 0 {
		t.Errorf("%d listings were never removed", left)
	}
	if len(network.state.index) != 0 || len(network.state.bodies) != 0 {
		t.Errorf("%d links and %d bodies outlive their listings", len(network.state.index), len(network.state.bodies))
	}
}

// If the state cannot be read, the node must stop. This must never look like a refused command.
func TestUnreadableStateIsAnError(t *testing.T) {
	for kind := CommandKind(2); kind < KindRaiseProtocol; kind++ {
		for calls := 1; ; calls++ {
			network := newPreparedNetwork(t)
			if kind == KindOpenEpoch {
				network.mustAccept(network.command(hub, 2, &CloseEpoch{Epoch: 1}), nil)
			}
			params, items, bodies := newPermittedCommand(network, kind)
			e := network.entry(network.sign(network.command(hub, 2, params, items...), bodies))
			network.state.calls, network.state.failAt = 0, calls
			res, err := Step(network.state, e, 99, nil)
			if err == nil && res.Refusal == nil && network.state.calls < calls {
				break // the step was complete before that call
			}
			if !errors.Is(err, errBroken) || res.Refusal != nil {
				t.Fatalf("%s, call %d: %v, %v", kind, calls, res.Refusal, err)
			}
		}
	}
}
