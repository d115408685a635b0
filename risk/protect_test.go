package risk

import (
	"encoding/binary"
	"testing"
)

// newProtection returns an item that protects a subject, and its body.
func newProtection(kind Kind, subject uint64, until int64) (Item, Body) {
	content := ProtectionBody{Epoch: 1, Covers: "salaries", Comment: "two said so"}
	binary.BigEndian.PutUint64(content.Token[8:], subject)
	content.Token[0] = uint8(kind)
	data, err := content.Encode()
	if err != nil {
		panic(err)
	}
	body := bodyOf(data)
	return Item{Op: ItemProtect, Kind: kind, Expiry: until, Commitment: body.Commit()}, body
}

func (network *testNetwork) protect(keys int, items []Item, bodies []Body) Result {
	return network.signAndApply(network.command(hub, keys, &Protect{}, items...), bodies)
}

func endProtection(id ItemID) ([]Item, []Body) {
	note := bodyOf(nil)
	return []Item{{Op: ItemUnprotect, Target: id, Commitment: note.Commit()}}, []Body{note}
}

func TestInvalidProtectionsAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Item, *ProtectionBody, *testNetwork)
		want   Refusal
	}{
		"no kind":               {func(item *Item, _ *ProtectionBody, _ *testNetwork) { item.Kind = 0 }, BadField},
		"a phone with a prefix": {func(item *Item, _ *ProtectionBody, _ *testNetwork) { item.Scope = Scope{FamilyIPv4, 24} }, BadField},
		"for ever":              {func(item *Item, _ *ProtectionBody, _ *testNetwork) { item.Expiry = 0 }, BadExpiry},
		"until now":             {func(item *Item, _ *ProtectionBody, network *testNetwork) { item.Expiry = network.now }, BadExpiry},
		"for more than a year": {func(item *Item, _ *ProtectionBody, network *testNetwork) {
			item.Expiry = network.now + MaxProtectionMillis + 9
		}, BadExpiry},
		"a token of a key to come": {func(_ *Item, b *ProtectionBody, _ *testNetwork) { b.Epoch = 2 }, EpochClosed},
	} {
		t.Run(name, func(t *testing.T) {
			network := newProtocol2Network(t)
			content := &ProtectionBody{Epoch: 1, Covers: "salaries", Comment: "two said so"}
			item := Item{Op: ItemProtect, Kind: KindPhone, Expiry: network.now + day}
			c.change(&item, content, network)
			data, err := content.Encode()
			if err != nil {
				t.Fatal(err)
			}
			body := bodyOf(data)
			item.Commitment = body.Commit()
			if res := network.protect(2, []Item{item}, []Body{body}); resultOf(res) != c.want.String() || network.state.count(TableProtections) != 0 {
				t.Fatalf("it is %s, want %s", resultOf(res), c.want)
			}
		})
	}
	for _, silent := range []ProtectionBody{{Covers: "x"}, {Comment: "x"}} {
		if _, err := silent.Encode(); err == nil {
			t.Error("a protection says what it is for and why")
		}
	}
}

func TestProtectionExpiresOrIsEndedByTheHub(t *testing.T) {
	network := newProtocol2Network(t)
	item, body := newProtection(KindPhone, 1, network.now+20*day)
	if res := network.protect(1, []Item{item}, []Body{body}); refusalKindOf(res) != NeedsCosigner {
		t.Fatalf("with one key it is %s", refusalKindOf(res))
	}
	res := network.protect(2, []Item{item, item}, []Body{body, body})
	first, second := ItemID{Leaf: uint64(len(network.log) - 1)}, ItemID{Leaf: uint64(len(network.log) - 1), Item: 1}
	if res.Outcomes[0].Status != Created || res.Outcomes[1].Status != Created {
		t.Fatalf("they are %+v", res.Outcomes)
	}
	read := func(id ItemID) *Protection {
		key := (&Protection{ID: id}).key()
		p, err := ReadProtection(key, network.state.records[string(key)])
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	began := network.now
	for _, want := range []string{"lifted", "ended"} {
		items, bodies := endProtection(first)
		if got := resultOf(network.protect(2, items, bodies)); got != want {
			t.Fatalf("to end it is %s, want %s", got, want)
		}
	}
	if p := read(first); p.ActiveAt(network.now) || !p.ActiveAt(began) || !read(second).ActiveAt(network.now) {
		t.Errorf("the one that was taken back is %+v", p)
	}
	network.now = item.Expiry
	items, bodies := endProtection(second)
	if got := resultOf(network.protect(2, items, bodies)); got != "ended" || read(second).ActiveAt(network.now) {
		t.Errorf("an expired one is %s", got)
	}
	network.now += RetentionMillis + 1
	network.mustAccept(network.command(hub, 1, &RevokeCertificate{Fingerprint: Hash{1}}), nil)
	if network.state.count(TableProtections) != 0 || len(network.state.bodies) != 0 {
		t.Errorf("%d protections and %d bodies are left", network.state.count(TableProtections), len(network.state.bodies))
	}
}

// The number of protections is limited, because every node keeps them in memory.
func TestNumberOfProtectionsIsLimited(t *testing.T) {
	network := newProtocol2Network(t)
	item, body := newProtection(KindPhone, 1, network.now+20*day)
	for i := range MaxProtections - 1 {
		p := &Protection{ID: ItemID{Leaf: 1 << 40, Item: uint16(i)}, Kind: KindPhone, Expiry: item.Expiry}
		if err := network.state.Put(Change{Key: p.key(), New: p.appendTo(nil), NewDue: p.purgeAt()}); err != nil {
			t.Fatal(err)
		}
	}
	res := network.protect(2, []Item{item, item}, []Body{body, body})
	if res.Outcomes[0].Status != Created || res.Outcomes[1] != refusedWith(TooMany) {
		t.Fatalf("they are %+v", res.Outcomes)
	}
}

func TestShelterCoversOnlyTheProtectedSubject(t *testing.T) {
	of := func(kind Kind, scope Scope, name byte, since, expiry, ended int64) *ProtectionDetail {
		return &ProtectionDetail{Protection{Kind: kind, Scope: scope, Since: since, Expiry: expiry, EndedAt: ended}, ProtectionBody{Token: Token{name}}}
	}
	wide, one := Scope{FamilyIPv4, 24}, Scope{FamilyIPv4, 32}
	longer := of(KindIP, wide, 1, 10, 40, 0)
	s := NewProtectionIndex([]*ProtectionDetail{of(KindIP, wide, 1, 10, 30, 0), longer, of(KindPhone, Scope{}, 2, 10, 40, 20)})
	for _, c := range []struct {
		asked TokenLookup
		now   int64
		want  *ProtectionDetail
	}{
		{TokenLookup{Kind: KindIP, Scope: wide, Token: Token{1}}, 10, longer},
		{TokenLookup{Kind: KindIP, Scope: wide, Token: Token{1}}, 9, nil},
		{TokenLookup{Kind: KindIP, Scope: wide, Token: Token{1}}, 40, nil},
		{TokenLookup{Kind: KindIP, Scope: one, Token: Token{1}}, 10, nil},
		{TokenLookup{Kind: KindURL, Scope: wide, Token: Token{1}}, 10, nil},
		{TokenLookup{Kind: KindIP, Scope: wide, Token: Token{2}}, 10, nil},
		{TokenLookup{Kind: KindPhone, Token: Token{2}}, 20, nil},
	} {
		if got := s.Lookup(&c.asked, c.now); got != c.want {
			t.Errorf("%+v at %d has %+v", c.asked, c.now, got)
		}
		if (&ProtectionIndex{}).Lookup(&c.asked, c.now) != nil {
			t.Error("nothing protects somebody")
		}
	}
}

// Every check looks up a protected prefix, even if no listing has a prefix of this length.
// Otherwise the protection would have no effect.
func TestChecksLookUpTheScopeOfAProtection(t *testing.T) {
	network := newProtocol2Network(t)
	inUse := func() uint64 {
		scopes, err := LoadScopes(network.state)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range scopes.Counts {
			if c.Scope == (Scope{FamilyIPv4, 12}) {
				return c.Listings
			}
		}
		return 0
	}
	item, body := newProtection(KindIP, 1, network.now+day)
	item.Scope = Scope{FamilyIPv4, 12}
	if res := network.protect(2, []Item{item}, []Body{body}); inUse() != 1 {
		t.Fatalf("it is %s, and %d use the scope", resultOf(res), inUse())
	}
	network.now += RetentionMillis + 2*day
	rules := bodyOf([]byte("r"))
	network.mustAccept(network.command(hub, 1, &PublishRules{Hash: sha(rules.Data)}, Item{Op: ItemDocument, Commitment: rules.Commit()}), []Body{rules})
	if inUse() != 0 {
		t.Errorf("the scope of a protection that is gone is still asked for")
	}
}
