package shared

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/testkit/tables"
	"github.com/risknet/risknet/risk"
)

// readListings reads listing ids like a command that receives text on standard input.
func readListings(text string, arguments ...string) (ids []risk.ListingID, notes string, err error) {
	cmd, out := &cobra.Command{}, &bytes.Buffer{}
	cmd.SetIn(strings.NewReader(text))
	cmd.SetErr(out)
	cmd.SetContext(context.Background())
	ids, err = (&ListingIDFlags{}).Read(cmd, arguments)
	return ids, out.String(), err
}

func TestIDsAreReadFromAllFormats(t *testing.T) {
	for name, text := range map[string]string{
		"one per line":                  "41.0\n41.10\n",
		"comments and spaces":           "# the Friday list\n\n 41.0  # noodles\r\n\r\n41.10",
		"one line":                      "41.0, 41.10",
		"quoted":                        "\"41.0\"\n'41.10'\n",
		"twice":                         "41.0\n41.10\n41.0\n",
		"output of list find as NDJSON": `{"id":"41.0","kind":"ip"}` + "\n" + `{"id":"41.10","kind":"ip"}` + "\n",
		"output of list find as JSON":   `{"listings":[{"id":"41.0"},{"id":"41.10"}],"next":""}`,
		"output of list suspend":        `{"listings":["41.0","41.10"],"state":"suspended","size":52}`,
		"numbers":                       "[41.0, 41.10]",
		"output of inbox tail":          `{"id":"subject-ip-07","what":"subject_listed","listing":"41.0"}` + "\n" + `{"id":"rules","what":"rules_changed"}` + "\n" + `{"id":"payments-41.10","what":"payments_passed","listing":"41.10"}`,
		"complaints":                    `[{"id":"5a386e6b68a2007898b5d3ce4845ae65","listing":"41.0"},{"listing":"41.10"}]`,
		"a table of the console":        "\ufeffListing,Kind\n41.0,\"IP, address\"\n41.10,IP\n",
		"a table in Chinese":            "\ufeff时间,事项,名单记录\n2026-12-18,规则已变更,\n2026-12-18,已列入,41.0\n2026-12-18,已列入,41.10\n",
		"full-width digits":             "４１．０\n41.10\u200b\n",
		"spreadsheet text cells":        "id,note\n=\"41.0\",x\n\"=\"\"41.10\"\"\",y\n",
		"a title in Chinese":            "编号\n41.0\n41.10\n",
		"two columns in Chinese":        "说明,编号\nx,41.0\ny,41.10\n",
		"a column header of two words":  "Listing ID\n41.0\n41.10\n",
		"a heading line":                "要解除的名单\n41.0\n41.10\n",
		"a table with semicolons":       "id;note\n41.0;\"two\nlines\"\n41.10;x\n",
	} {
		ids, notes, err := readListings(text, "-")
		if got := fmt.Sprint(ids); got != "[41.0 41.10]" || err != nil {
			t.Errorf("%s: got %s, %v; want [41.0 41.10]", name, got, err)
		}
		if isLeftOut := strings.Contains(notes, "records skipped (1)"); isLeftOut != (name == "output of inbox tail" || name == "a table in Chinese" || name == "a heading line") {
			t.Errorf("%s: notes %q", name, notes)
		}
	}
	if ids, _, err := readListings("41.8 41.9", "41.7", "-"); fmt.Sprint(ids) != "[41.7 41.8 41.9]" || err != nil {
		t.Errorf("arguments and a pipe: %v, %v", ids, err)
	}
}

func TestReadIDsReportsErrorLocation(t *testing.T) {
	for name, test := range map[string]struct {
		text      string
		arguments []string
		want      string
	}{
		"argument":                  {"", []string{"41.7", "noodles"}, `listing id: "noodles" is not of the form LEAF.ITEM`},
		"line":                      {"41.7\n# remark\n41.8 41,9\n", []string{"-"}, `file: line 3 of standard input: listing id: "41" is not of the form LEAF.ITEM; a spreadsheet writes 41.0 as 41`},
		"cell":                      {"id,note\n41.7,\"a\nb\"\nx.1,\n", []string{"-"}, `file: line 4 of standard input: listing id: "x.1"`},
		"record":                    {`{"id":"41.7"}` + "\n" + `{"id":"M-7"}`, []string{"-"}, `file: record 2 of standard input: listing id: "M-7"`},
		"half a record":             {`{"id":"41.7"}` + "\n" + `{"id":`, []string{"-"}, "file: record 2 of standard input is not JSON"},
		"nothing":                   {"# nothing\n", []string{"-"}, "file: standard input has no ids; nothing was sent"},
		"no argument":               {"", nil, "listing: no listing was specified; "},
		"standard input twice":      {"41.7", []string{"-", "-"}, "file: more than one input was given"},
		"human-readable output":     {" id    kind  code\n 41.7  ip    12\n", []string{"-"}, `file: line 1 of standard input: listing id: "id"`},
		"a workbook":                {tables.AllFormats(t, []string{"id,note", "41.10,x", "41.11,y"})["a workbook"], []string{"-"}, "is a workbook, and spreadsheets change ids such as 41.10 to 41.1"},
		"entries without a listing": {`{"id":"rules","what":"rules_changed"}`, []string{"-"}, "has no id"},
	} {
		if ids, _, err := readListings(test.text, test.arguments...); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, %v; want %q", name, ids, err, test.want)
		}
	}
}

func TestReadIDsRefusesStrippedZeros(t *testing.T) {
	plainIDs, quotedIDs := "", "Listing,Kind\n"
	for item := range cli.MinIDsToDetectLostZeros + 10 {
		if item%10 != 0 {
			plainIDs += fmt.Sprintf("41.%d\n", item)
			quotedIDs += fmt.Sprintf("'41.%d,phone\n", item)
		}
	}
	if ids, _, err := readListings(plainIDs, "-"); err == nil || !strings.Contains(err.Error(), "ends in 0, which suggests that a spreadsheet has changed ids such as 41.10 to 41.1") {
		t.Errorf("without zeros: got %d ids, %v; want an error about the spreadsheet", len(ids), err)
	}
	if ids, _, err := readListings(plainIDs+"41.10\n", "-"); err != nil || len(ids) <= cli.MinIDsToDetectLostZeros {
		t.Errorf("with a zero: %d ids, %v", len(ids), err)
	}
	if ids, _, err := readListings(quotedIDs, "-"); err != nil || len(ids) < cli.MinIDsToDetectLostZeros {
		t.Errorf("the console's table: %d ids, %v", len(ids), err)
	}
}

func TestFirstPageOfResultsCausesAWarning(t *testing.T) {
	if _, notes, err := readListings(`{"listings":[{"id":"41.0"}],"next":"c1"}`, "-"); err != nil || !strings.Contains(notes, "has only the first page of results") {
		t.Errorf("got notes %q, %v; want a warning about more pages", notes, err)
	}
}
