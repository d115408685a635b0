package risk

import "testing"

func TestEndOfImportNamesItsFirstChange(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	list, otherList := ID{1}, ID{2}
	send := func(list ID, subject uint64) (leaf uint64) {
		item, body := reportOn(KindPhone, subject, foundingTime).itemAndBody(t)
		network.mustAccept(network.command(acquirer, 1, &Listings{Import: list}, item), []Body{body})
		return uint64(len(network.log) - 1)
	}
	wantEnd := func(name string, author actor, want Outcome) {
		t.Helper()
		if got := network.mustAccept(network.command(author, 1, &EndImport{Import: list}), nil).Outcomes; len(got) != 1 || got[0] != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
	beganAt := func(leaf uint64) Outcome { return Outcome{Status: Noted, Target: ItemID{Leaf: leaf}} }

	send(otherList, 9)
	first := send(list, 1)
	network.now += 19 * hour
	send(list, 1)
	send(list, 2)
	wantEnd("another reporter", wallet, Outcome{Status: Unchanged})
	wantEnd("an interrupted run and its repetition", acquirer, beganAt(first))

	send(list, 1)
	wantEnd("an import without changes", acquirer, Outcome{Status: Unchanged})

	send(list, 3)
	network.now += 21 * hour
	first = send(list, 4)
	wantEnd("the night after an interrupted run", acquirer, beganAt(first))
	if n := network.state.count(tableOpenImports); n != 0 {
		t.Errorf("%d records of open imports are left", n)
	}
}

func TestOpenImportsAreBounded(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	for n := range byte(maxOpenImports + 3) {
		item, body := reportOn(KindPhone, uint64(n), network.now).itemAndBody(t)
		network.mustAccept(network.command(acquirer, 1, &Listings{Import: ID{1, n}}, item), []Body{body})
	}
	for n, want := range map[byte]Status{2: Unchanged, 3: Noted} {
		if got := network.mustAccept(network.command(acquirer, 1, &EndImport{Import: ID{1, n}}), nil).Outcomes[0].Status; got != want {
			t.Errorf("import %d: got %s, want %s", n, got, want)
		}
	}
}
