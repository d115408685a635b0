package risk

import (
	"fmt"
	"strings"
	"testing"
)

// institutionCode returns a directory entry. The first name is the code. An entry without kinds
// removes the code from the directory.
func institutionCode(kinds KindSet, names ...string) InstitutionCodeEntry {
	code := InstitutionCodeEntry{Kinds: kinds}
	for _, name := range names {
		code.Names = append(code.Names, InstitutionName{Name: name})
	}
	return code
}

// directoryCommand returns a command that changes the directory of institution codes. If closed is
// true, the directory is declared complete, so imports refuse all other codes.
func (network *testNetwork) directoryCommand(closed bool, list ...InstitutionCodeEntry) *Command {
	network.t.Helper()
	current, err := LoadInstitutionCodes(network.state)
	if err != nil {
		network.t.Fatal(err)
	}
	return network.command(hub, 2, &SetInstitutionCodes{Change: InstitutionCodes{Version: current.Version + 1, Closed: closed, List: list}})
}

func (network *testNetwork) directorySummary() string {
	network.t.Helper()
	current, err := LoadInstitutionCodes(network.state)
	if err != nil {
		network.t.Fatal(err)
	}
	var text strings.Builder
	for _, code := range current.List {
		for _, name := range code.Names {
			fmt.Fprintf(&text, "%s ", name.Name)
		}
		text.WriteString("| ")
	}
	return strings.TrimSuffix(text.String(), " | ")
}

func TestSetInstitutionCodesReplacesSingleEntries(t *testing.T) {
	const acquirers, banks = KindSet(1<<KindMerchant | 1<<KindStore), KindSet(1 << KindAccount)
	network := newTestNetwork(t)
	network.raiseProtocol(3)
	network.mustAccept(network.directoryCommand(false, institutionCode(acquirers, "48021000", "嘉联", "JIALIAN"), institutionCode(banks, "102", "ICBKCNBJ")), nil)
	network.mustAccept(network.directoryCommand(false, institutionCode(acquirers, "102")), nil)  // replaces the bank's entry
	network.mustAccept(network.directoryCommand(true, institutionCode(banks, "103", "嘉联")), nil) // the same name, but for other kinds
	if got := network.directorySummary(); got != "102 | 103 嘉联 | 48021000 嘉联 JIALIAN" {
		t.Errorf("unexpected directory: %s", got)
	}
	for name, c := range map[string]struct {
		change *Command
		want   Refusal
	}{
		"a name of another institution": {network.directoryCommand(true, institutionCode(acquirers, "5", "JIALIAN")), AlreadyExists},
		"a name given twice":            {network.directoryCommand(true, institutionCode(acquirers, "5", "5")), BadField},
		"removal of an unknown code":    {network.directoryCommand(true, institutionCode(0, "JIALIAN")), NotFound},
		"no change":                     {network.directoryCommand(true), NothingToDo},
		"a kind without codes":          {network.directoryCommand(true, institutionCode(1<<KindPhone, "5")), BadField},
		"a slash":                       {network.directoryCommand(true, institutionCode(acquirers, "5/6")), BadField},
		"no name":                       {network.directoryCommand(true, institutionCode(acquirers, "5", "")), BadField},
		"space around a name":           {network.directoryCommand(true, institutionCode(acquirers, "5 ")), BadField},
		"two lines":                     {network.directoryCommand(true, institutionCode(acquirers, "5\n6")), BadField},
		"an old version":                {network.command(hub, 2, &SetInstitutionCodes{Change: InstitutionCodes{Version: 3, List: []InstitutionCodeEntry{institutionCode(acquirers, "5")}}}), BadField},
	} {
		if res := network.signAndApply(c.change, nil); refusalKindOf(res) != c.want {
			t.Errorf("%s: %v, want %s", name, res.Refusal, c.want)
		}
	}
	network.mustAccept(network.directoryCommand(true, institutionCode(0, "48021000")), nil)
	if got := network.directorySummary(); got != "102 | 103 嘉联" {
		t.Errorf("unexpected directory: %s", got)
	}
}

// A query that a client built before a directory change does not cover the new names. To detect
// such a query, a node keeps the ledger size of the last change in Scopes.Since.
func TestSetInstitutionCodesUpdatesScopesSince(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(3)
	network.mustAccept(network.directoryCommand(false, institutionCode(KindsWithCodes, "1")), nil)
	if scopes, err := LoadScopes(network.state); err != nil || scopes.Since != uint64(len(network.log)) {
		t.Errorf("got Scopes.Since = %d, want %d (error: %v)", scopes.Since, len(network.log), err)
	}
}

func TestDirectorySizeIsLimited(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(3)
	for batch := 0; ; batch++ {
		var list []InstitutionCodeEntry
		for i := range 60 {
			list = append(list, institutionCode(KindsWithCodes, fmt.Sprintf("%060d", 100*batch+i), fmt.Sprintf("%064d", 100*batch+i), fmt.Sprintf("x%063d", 100*batch+i)))
		}
		res := network.signAndApply(network.directoryCommand(false, list...), nil)
		if res.Refusal == nil && batch < 99 {
			continue
		}
		if refusalKindOf(res) != TooMany || batch < 10 {
			t.Errorf("after %d entries: %v", 60*batch, res.Refusal)
		}
		return
	}
}

func TestNeedsLookupAt(t *testing.T) {
	for _, c := range []struct {
		retiredAt, now int64
		wantLookup     bool
	}{{0, foundingTime, true}, {foundingTime, foundingTime, true}, {foundingTime, foundingTime + MaxListingMillis - 1, true}, {foundingTime, foundingTime + MaxListingMillis, false}} {
		if n := (InstitutionName{Name: "1", RetiredAt: c.retiredAt}); n.NeedsLookupAt(c.now) != c.wantLookup {
			t.Errorf("retired at %d: NeedsLookupAt(%d) = %t, want the opposite", c.retiredAt, c.now, !c.wantLookup)
		}
	}
}

func TestProtocol2RefusesInstitutionCodes(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(2)
	before := network.state.digest()
	// Leaf reports whether the command was added to the ledger.
	if res := network.mustRefuse(network.directoryCommand(false, institutionCode(KindsWithCodes, "1")), nil, Malformed); res.Leaf || network.state.digest() != before {
		t.Error("the refused command was added to the ledger or changed the state")
	}
}
