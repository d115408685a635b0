package client_test

import (
	"fmt"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/risk"
)

// directory returns the directory of institution codes in the network's state.
func (n *fakeNetwork) directory(t *testing.T) *risk.InstitutionCodes {
	t.Helper()
	d, err := risk.LoadInstitutionCodes(n)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// directoryText returns a directory as one line, with retired names in brackets.
func directoryText(d *risk.InstitutionCodes) string {
	var institutions []string
	for _, institution := range d.List {
		var names []string
		for _, name := range institution.Names {
			if name.RetiredAt != 0 {
				name.Name = "(" + name.Name + ")"
			}
			names = append(names, name.Name)
		}
		institutions = append(institutions, strings.Join(names, " "))
	}
	return strings.Join(institutions, " | ")
}

// Each edit is sent to the network, and the resulting directory is read back.
func TestCodesChange(t *testing.T) {
	const acquirers, banks = risk.KindSet(1<<risk.KindMerchant | 1<<risk.KindStore), risk.KindSet(1 << risk.KindAccount)
	network := newNetwork(t)
	add := func(kinds risk.KindSet, names ...string) func(*admin.CodesChange) error {
		return func(c *admin.CodesChange) error { _, err := c.Add(kinds, names...); return err }
	}
	retire := func(name string) func(*admin.CodesChange) error {
		return func(c *admin.CodesChange) error { _, err := c.Retire(name, 1); return err }
	}
	remove := func(name string) func(*admin.CodesChange) error {
		return func(c *admin.CodesChange) error { _, err := c.Remove(name); return err }
	}
	moveToSuccessor := func(old, successor string) func(*admin.CodesChange) error {
		return func(c *admin.CodesChange) error { return c.MoveToSuccessor(old, successor) }
	}
	const initial = "1 嘉联 JIALIAN"
	for _, step := range []struct {
		edit func(*admin.CodesChange) error
		want string // the directory after the change, or the error
	}{
		{add(acquirers, "1", "嘉联"), "1 嘉联"},
		{add(0, "嘉联", " jialian "), initial},
		{add(0, "jialian"), initial},
		{add(0, "2"), `kind: required; "2" is a new code`},
		{add(banks, "314"), `name: stands for many banks`},
		{add(acquirers), `name: required`},
		{add(banks, "2", "嘉联"), initial + " | 2 嘉联"},
		{retire("嘉联"), `name: "嘉联" belongs to both 1 and 2; use the institution code instead`},
		{retire("jialian"), "1 嘉联 (JIALIAN) | 2 嘉联"},
		{add(0, "jialian"), initial + " | 2 嘉联"},
		{retire("2"), initial + " | (2) 嘉联"},
		{remove("2"), initial},
		{remove("nobody"), `no institution has the code or name "NOBODY"`},
		{moveToSuccessor("1", "3"), "3 1 嘉联 JIALIAN"},
		{moveToSuccessor("3", "jialian"), "JIALIAN 3 1 嘉联"},
		{remove("嘉联"), "JIALIAN 3 1"},
		{add(0, strings.Fields("3 a b c d e f g h i j")...), "name: JIALIAN would have 13 names; at most 12 are allowed"},
	} {
		change := admin.NewCodesChange(network.directory(t))
		err := step.edit(change)
		if err == nil {
			_, err = change.Send(t.Context(), network.author())
		}
		got := directoryText(network.directory(t))
		if err != nil {
			got = err.Error()
		}
		if got != step.want && (err == nil || !strings.HasPrefix(got, step.want)) && (err == nil || !strings.Contains(got, step.want)) {
			t.Errorf("got %s, want %s", got, step.want)
		}
	}
}

// A change with more institutions than fit into one command is sent in several commands.
func TestManyInstitutionCodesNeedSeveralCommands(t *testing.T) {
	network := newNetwork(t)
	change := admin.NewCodesChange(network.directory(t))
	for i := range 500 {
		names := []string{fmt.Sprint(1000 + i)}
		for range risk.MaxInstitutionNames - 1 {
			names = append(names, fmt.Sprintf("%d-%d-0123456789", i, len(names)))
		}
		if _, err := change.Add(1<<risk.KindAccount, names...); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := change.Send(t.Context(), network.author()); err != nil || len(network.directory(t).List) != 500 || int(network.directory(t).Version) != len(network.sent) {
		t.Errorf("%d institutions, version %d: %v", len(network.directory(t).List), network.directory(t).Version, err)
	}
}

// newAcquirerSource returns a source whose keyring has the codes of two acquirers. If isClosed is
// set, the directory rejects unknown codes.
func newAcquirerSource(t *testing.T, isClosed bool) *testSource {
	t.Helper()
	source := newSource(t, newNetwork(t), risk.KindMerchant)
	in := keyringResponse(1)
	in.InstitutionCodes = &apiv1.InstitutionCodes{Version: 1, Closed: isClosed, Institutions: []*apiv1.InstitutionCode{{Kinds: []string{"merchant", "a_later_kind"},
		Names: []*apiv1.InstitutionName{{Name: "48021000"}, {Name: "JIALIAN"}, {Name: "嘉联", RetiredAtMs: 1}}},
		{Kinds: []string{"merchant"}, Names: []*apiv1.InstitutionName{{Name: "GONE", RetiredAtMs: 1}, {Name: "WENT"}}}}}
	var err error
	if source.keys, err = client.NewKeyring(in); err != nil {
		t.Fatal(err)
	}
	return source
}

func TestImportReportsUnknownInstitutionCodes(t *testing.T) {
	source := newAcquirerSource(t, false)
	got := source.importList("jialian/1\n48021000/1\njialan/1\njialan/2\n嘉联/3\n")
	// Unlisted holds the codes that are retired or missing from the directory.
	if got.err != nil || got.Accepted != 4 || got.Unchanged != 1 || got.Unlisted == nil {
		t.Fatalf("%s: %v", got.counts(), got.err)
	}
	want := `merchant: no institution has the code "JIALAN" (2 records); see risknet institution code list; did you mean "JIALIAN"?
merchant: the institution code "嘉联" is retired (1 record); use 48021000`
	var lines []string
	for _, line := range got.Unlisted.LineTexts(source.keys) {
		lines = append(lines, line.String())
	}
	if text := strings.Join(lines, "\n"); text != want {
		t.Errorf("got lines\n%s", text)
	}
}

func TestClosedDirectoryRejectsUnknownCodes(t *testing.T) {
	source := newAcquirerSource(t, true)
	var rejectReasons []string
	source.importer.Reject = func(r client.Reject) error { rejectReasons = append(rejectReasons, r.Reason); return nil }
	got := source.importList("jialian/1\njialan/1\n嘉联/3\nwent/4\n")
	want := []string{`merchant: no institution has the code "JIALAN"; see risknet institution code list; did you mean "JIALIAN"?`,
		`merchant: the institution code "WENT" is retired; see risknet institution code list`}
	if got.err != nil || got.Accepted != 2 || got.Unlisted == nil || len(got.Unlisted.Records) != 1 || strings.Join(rejectReasons, "\n") != strings.Join(want, "\n") {
		t.Errorf("%s, refused %q: %v", got.counts(), rejectReasons, got.err)
	}
}

// A closed directory rejects unknown institution codes. The conformance test vectors use such
// codes, and must be accepted anyway.
func TestPublishConformanceIgnoresClosedDirectory(t *testing.T) {
	source := newAcquirerSource(t, true)
	if count, err := admin.PublishConformance(t.Context(), source.n.author(), source.keys); err != nil || count < int(risk.Kinds)-1 {
		t.Errorf("%d vectors are listed, %v", count, err)
	}
}

// Republishing the vectors under a new hashing key leaves no listings under the old key.
func TestPublishConformanceAfterKeyRotation(t *testing.T) {
	network := newNetwork(t)
	keys, err := client.NewKeyring(keyringResponse(1))
	if err != nil {
		t.Fatal(err)
	}
	count, err := admin.PublishConformance(t.Context(), network.author(), keys)
	if err != nil || count < int(risk.Kinds)-1 || network.countListings(t, 1) != count {
		t.Fatalf("%d vectors are listed, and %d listings are current (%v)", count, network.countListings(t, 1), err)
	}
	keys = network.newKey(t)
	for range 2 {
		if newCount, err := admin.PublishConformance(t.Context(), network.author(), keys); err != nil || newCount != count || network.countListings(t, 1) != 0 || network.countListings(t, 2) != count {
			t.Errorf("%d vectors are listed, and %d listings are current under the old key and %d under the new key (%v)", newCount, network.countListings(t, 1), network.countListings(t, 2), err)
		}
	}
}
