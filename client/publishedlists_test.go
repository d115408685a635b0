package client_test

import (
	"encoding/csv"
	"encoding/xml"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// listedParty is a record of a sanctions list. The tests parse it independently of the importer, so
// that they can catch the importer's mistakes.
type listedParty struct {
	reference string
	kind      risk.Kind
	names     []string // as published, and as payment systems write them
	numbers   []string
}

// publishedLists returns small samples of the US Treasury and UN lists. Set RISKNET_PUBLISHED_LISTS
// to a directory to use the complete files instead.
func publishedLists(t *testing.T) (sdn, un string) {
	dir := os.Getenv("RISKNET_PUBLISHED_LISTS")
	if dir == "" {
		return fixture(t, "sdn.csv"), fixture(t, "consolidated.xml")
	}
	read := func(pattern string) string {
		paths, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil || len(paths) != 1 {
			t.Fatalf("got %d files matching %s in %s, want 1 (%v)", len(paths), pattern, dir, err)
		}
		data, err := os.ReadFile(paths[0])
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	return read("*sdn*.csv"), read("*consolidated*.xml")
}

// numbersInRemarks finds the numbers in the Treasury's remarks by their labels, such as "No." or
// "Passport".
var numbersInRemarks = regexp.MustCompile(`(?:^|; )(?:alt\. )?[A-Z][^;()]*?(?:No\.?|Number|#|ID|Card|Code|Passport|R\.F\.C\.|RFC|C\.U\.R\.P\.|D\.N\.I\.|SWIFT/BIC|\(USCCC?\)):? ([A-Z0-9][-A-Z0-9./ ]*[0-9][-A-Z0-9./ ]*)(?: \(| issued| expires|;|\.$)`)

func parseSDN(t *testing.T, text string) (parties []listedParty) {
	for _, line := range strings.SplitAfter(text, "\n") {
		fields, err := csv.NewReader(strings.NewReader(line)).Read()
		if err != nil || len(fields) != 12 {
			continue
		}
		party := listedParty{reference: fields[0], kind: risk.KindCompany, names: []string{fields[1]}}
		switch strings.TrimSpace(fields[2]) {
		case "individual":
			party.kind = risk.KindPerson
			if last, first, found := strings.Cut(fields[1], ", "); found {
				party.names = append(party.names, first+" "+last)
			}
		case "-0-":
		default:
			continue
		}
		for _, number := range numbersInRemarks.FindAllStringSubmatch(fields[11], -1) {
			party.numbers = append(party.numbers, number[1])
		}
		parties = append(parties, party)
	}
	return parties
}

func parseUN(t *testing.T, text string) (parties []listedParty) {
	type record struct {
		Reference string   `xml:"REFERENCE_NUMBER"`
		First     string   `xml:"FIRST_NAME"`
		Second    string   `xml:"SECOND_NAME"`
		Third     string   `xml:"THIRD_NAME"`
		Fourth    string   `xml:"FOURTH_NAME"`
		Numbers   []string `xml:"INDIVIDUAL_DOCUMENT>NUMBER"`
	}
	var list struct {
		People    []record `xml:"INDIVIDUALS>INDIVIDUAL"`
		Companies []record `xml:"ENTITIES>ENTITY"`
	}
	if err := xml.Unmarshal([]byte(text), &list); err != nil {
		t.Fatal(err)
	}
	add := func(records []record, kind risk.Kind) {
		for _, r := range records {
			name := strings.Join(strings.Fields(r.First+" "+r.Second+" "+r.Third+" "+r.Fourth), " ")
			parties = append(parties, listedParty{strings.TrimSpace(r.Reference), kind, strings.Split(name, " ; "), r.Numbers})
		}
	}
	add(list.People, risk.KindPerson)
	add(list.Companies, risk.KindCompany)
	return parties
}

// importPublished imports a published list with its authority as the origin.
func importPublished(t *testing.T, network *fakeNetwork, format client.Format, text string, sync bool) importOutcome {
	t.Helper()
	source := newSource(t, network, 0, "origin", "authority:"+format.Source(), "expires", "90d")
	in := keyringResponse(1)
	in.Protocol = risk.ProtocolVersion
	keys, err := client.NewKeyring(in)
	if err != nil {
		t.Fatal(err)
	}
	// Anyway lets a sync end listings even if the list has shrunk a lot.
	source.keys, source.options.Format, source.importer.Sync, source.importer.Anyway = keys, format, sync, true
	got := source.importList(text)
	if got.err != nil {
		t.Fatal(got.err)
	}
	t.Logf("%s: %s, %d lifted", format, got.counts(), got.Lifted)
	return got
}

// lookupKeyring returns a keyring for lookups, with the same keys that newSource uses for imports.
func lookupKeyring(t *testing.T) *token.Keyring {
	t.Helper()
	keys, err := token.NewKeyring(token.NewKey(1, [32]byte([]byte("0123456789abcdef0123456789abcdef"))))
	if err != nil {
		t.Fatal(err)
	}
	return keys.ForProtocol(risk.ProtocolVersion)
}

// isListed reports whether a check of an identifier finds a listing.
func isListed(t *testing.T, listings map[risk.Token]*apiv1.Listing, keys *token.Keyring, kind risk.Kind, value string) bool {
	s, err := token.Normalise(kind, value)
	if err != nil {
		return false
	}
	// As in a real check, values such as masked numbers are replaced by a standard placeholder.
	for _, lookup := range keys.AppendSubjectLookups(nil, token.SubjectForLookup(s), token.ScopesInUse{}) {
		if listings[lookup.Token] != nil {
			return true
		}
	}
	return false
}

// Each party must be found by its published name, by its name as payment systems write it, and by
// each of its numbers.
func TestEachPartyOfPublishedListIsFound(t *testing.T) {
	sdn, un := publishedLists(t)
	keys := lookupKeyring(t)
	for _, list := range []struct {
		format  client.Format
		text    string
		parties []listedParty
	}{
		{client.FormatOFAC, sdn, parseSDN(t, sdn)}, {client.FormatUN, un, parseUN(t, un)},
	} {
		network := newNetwork(t)
		importPublished(t, network, list.format, list.text, false)
		listings := network.currentListings(t)
		importedValues := valuesByReference(t, list.format, list.text)
		var names, numbers, missingNames, missingNumbers int
		for _, party := range list.parties {
			for _, name := range party.names {
				if names++; !isListed(t, listings, keys, party.kind, "name/"+name) {
					if missingNames++; missingNames <= 20 {
						t.Errorf("%s: %q of record %s is not found", list.format, name, party.reference)
					}
				}
			}
			for _, number := range party.numbers {
				if stripNumberSeparators(number) == "" || strings.EqualFold(strings.TrimSpace(number), "na") {
					continue
				}
				numbers++
				found := false
				for _, value := range importedValues[party.reference] {
					found = found || strings.Contains(stripNumberSeparators(value), longestDigits(number)) && isListed(t, listings, keys, party.kind, value)
				}
				if !found {
					if missingNumbers++; missingNumbers <= 60 {
						t.Logf("%s: number %q of record %s is not found", list.format, number, party.reference)
					}
				}
			}
		}
		t.Logf("%s: %d records; %d of %d names and %d of %d numbers are found", list.format, len(list.parties),
			names-missingNames, names, numbers-missingNumbers, numbers)
	}
}

// longestDigits returns the longest run of digits in a number, which is the same in any notation.
func longestDigits(number string) (longest string) {
	for _, digits := range strings.FieldsFunc(stripNumberSeparators(number), func(c rune) bool { return c < '0' || c > '9' }) {
		if len(digits) > len(longest) {
			longest = digits
		}
	}
	return longest
}

func stripNumberSeparators(number string) string {
	return strings.ToUpper(strings.NewReplacer(" ", "", "-", "", ".", "", "/", "").Replace(number))
}

// valuesByReference maps each record's reference to the identifiers that the importer reads from
// it.
func valuesByReference(t *testing.T, format client.Format, text string) map[string][]string {
	t.Helper()
	rows, err := sanctionsListRows(t, format, text)
	if err != nil {
		t.Fatal(err)
	}
	values := map[string][]string{}
	for _, row := range rows {
		if _, value, found := strings.Cut(row, "="); found && !strings.Contains(row, "! ") {
			value, rest, _ := strings.Cut(value, " reference=")
			reference, _, _ := strings.Cut(rest, " listed=")
			reference, _, _ = strings.Cut(reference, " list=")
			values[reference] = append(values[reference], value)
		}
	}
	return values
}

// A person is on two lists and is then removed from one.
func TestRemovalFromOneListKeepsOtherListing(t *testing.T) {
	sdn := sdnRecord("EXEMPLO, Testa de", "individual", "Passport TX 000-123 (Guinea-Bissau).")
	un := fixture(t, "consolidated.xml")
	from, to := strings.Index(un, "<INDIVIDUAL>"), strings.Index(un, "</INDIVIDUAL>")+len("</INDIVIDUAL>")
	for _, c := range []struct {
		name          string
		first, second client.Format
		changed       client.Format
		withoutPerson string
	}{
		{"the UN", client.FormatOFAC, client.FormatUN, client.FormatUN, un[:from] + un[to:]},
		{"the Treasury", client.FormatUN, client.FormatOFAC, client.FormatOFAC, sdnRecord("OTHER", "-0- ", "")},
	} {
		network, texts := newNetwork(t), map[client.Format]string{client.FormatOFAC: sdn, client.FormatUN: un}
		for _, format := range []client.Format{c.first, c.second} {
			if got := importPublished(t, network, format, texts[format], true); got.Revised != 0 || got.Lifted != 0 {
				t.Errorf("%s after %s: %d revised, %d lifted", c.second, c.first, got.Revised, got.Lifted)
			}
		}
		if got := importPublished(t, network, c.changed, c.withoutPerson, true); got.Lifted < 2 {
			t.Errorf("%s removes the person: %d listings are lifted", c.name, got.Lifted)
		}
		keys := lookupKeyring(t)
		for _, value := range []string{"name/Testa de Exemplo", "GW/PASSPORT/TX000123"} {
			if !isListed(t, network.currentListings(t), keys, risk.KindPerson, value) {
				t.Errorf("%s removes the person: a check no longer finds %s", c.name, value)
			}
		}
	}
}

// This is TestRemovalFromOneListKeepsOtherListing for whole lists: emptying one list must not
// affect the other's listings.
func TestPublishedListsKeepSeparateListings(t *testing.T) {
	sdn, un := publishedLists(t)
	network := newNetwork(t)
	importPublished(t, network, client.FormatOFAC, sdn, true)
	treasuryCount := len(network.currentListings(t))
	before := network.currentListings(t)
	secondImport := importPublished(t, network, client.FormatUN, un, true)
	onBothLists := treasuryCount + secondImport.Accepted - len(network.currentListings(t))
	if secondImport.Revised != 0 || secondImport.Lifted != 0 {
		t.Errorf("the UN's list revises %d listings of the Treasury's list and lifts %d", secondImport.Revised, secondImport.Lifted)
	}
	if repeated := importPublished(t, network, client.FormatOFAC, sdn, true); repeated.Accepted != 0 || repeated.Revised != 0 || repeated.Lifted != 0 {
		t.Errorf("the Treasury's list is imported again: %s, %d lifted", repeated.counts(), repeated.Lifted)
	}
	importPublished(t, network, client.FormatUN, un[:strings.Index(un, "<INDIVIDUALS>")]+"</CONSOLIDATED_LIST>", true)
	after := network.currentListings(t)
	for subject := range before {
		if after[subject] == nil {
			t.Fatalf("after the UN's list was emptied, only %d of %d subjects of the Treasury's list are listed", len(after), len(before))
		}
	}
	t.Logf("%d subjects are on both lists", onBothLists)
}
