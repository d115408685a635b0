package audit

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/ledgertext"
	"github.com/risknet/risknet/risk"
)

// leafJSON is one ledger entry in the output of "audit tail".
type leafJSON struct {
	Leaf       uint64         `json:"leaf"`
	At         string         `json:"at"`
	Kind       string         `json:"kind"`
	Author     string         `json:"author"`
	Command    string         `json:"command"`
	Result     string         `json:"result"`
	AuthorName string         `json:"author_name,omitempty"`
	Signers    []signerJSON   `json:"signers"`
	Text       string         `json:"text"` // who did what, in English
	Items      int            `json:"items"`
	Outcomes   map[string]int `json:"outcomes,omitempty"` // number of items with each result
	Proposer   string         `json:"proposer"`           // the Raft leader at the time
	About      string         `json:"about,omitempty"`    // what the command affects, such as an institution or a node
	Why        string         `json:"why,omitempty"`      // the author's comment
	Sealed     bool           `json:"sealed,omitempty"`   // the profile cannot decrypt the complaint's text
}

// signerJSON is a key that signed an entry.
type signerJSON struct {
	Reporter string `json:"reporter"`
	Name     string `json:"name,omitempty"` // of the institution
	Key      string `json:"key"`
	KeyName  string `json:"key_name,omitempty"`
}

// entryPrinter prints ledger entries in the chosen output format.
type entryPrinter struct {
	cmd         *cobra.Command
	rows        *cli.RowWriter // nil for human output
	isStreaming bool
	hasPrinted  bool
	nameOf      func(reporter string) string
	narrator    *ledgertext.Narrator
}

func newEntryPrinter(cmd *cobra.Command, c *client.Client, isStreaming bool) *entryPrinter {
	p := &entryPrinter{cmd: cmd, isStreaming: isStreaming, nameOf: shared.NewNameLookup(cmd, c)}
	if format, _ := cli.FormatOf(cmd); format != "human" {
		p.rows = cli.NewRowWriter(cmd)
	}
	p.narrator = &ledgertext.Narrator{
		Institution: func(reporter string) string { return cmp.Or(p.nameOf(reporter), reporter) },
		Keys:        shared.KeyNames(cmd),
		Node:        c,
	}
	return p
}

func (p *entryPrinter) print(entry *audit.Line) error {
	p.hasPrinted = true
	sentence := p.narrator.Sentence(p.cmd.Context(), entry)
	if p.rows != nil {
		return errors.Join(p.rows.Write(p.toJSON(entry, sentence.String())), p.rows.Flush(p.isStreaming))
	}
	_, err := fmt.Fprintf(p.cmd.OutOrStdout(), "%8d  %s  %-14s %s%s%s\n", entry.Leaf,
		entry.At.UTC().Format("2006-01-02 15:04:05.000Z07:00"), entry.Kind,
		textform.OneLine(cli.Tr("%s", sentence)), resultSuffix(entry), reasonSuffix(entry))
	return err
}

// finish completes the output. err is the error that ended it, if any.
func (p *entryPrinter) finish(err error) error {
	if p.rows != nil {
		return p.rows.Finish(err)
	}
	if err == nil && !p.hasPrinted && !p.isStreaming {
		cli.Note(p.cmd, "no entries match; note that --last counts all entries, before the filters apply")
	}
	return err
}

func (p *entryPrinter) toJSON(entry *audit.Line, sentence string) leafJSON {
	row := leafJSON{
		Leaf:       entry.Leaf,
		At:         entry.At.UTC().Format(time.RFC3339Nano),
		Kind:       entry.Kind,
		Author:     entry.Author.String(),
		Command:    entry.Command.String(),
		Result:     cmp.Or(entry.Refusal, "accepted"),
		AuthorName: p.nameOf(entry.Author.String()),
		Text:       sentence,
		Items:      entry.Items,
		Outcomes:   entry.Outcomes,
		Proposer:   entry.Proposer.String(),
		About:      entry.About,
		Why:        entry.Why,
		Sealed:     entry.Sealed,
	}
	for _, signer := range entry.Signers {
		reporter := signer.Reporter.String()
		row.Signers = append(row.Signers, signerJSON{reporter, p.nameOf(reporter), signer.Key.String(), p.narrator.Keys[signer.Key]})
	}
	return row
}

// resultSuffix returns the refusal, or the number of items with each result. It returns "" if the
// sentence says everything.
func resultSuffix(entry *audit.Line) string {
	if entry.Refusal != "" {
		return cli.Tr("{leaf}; rejected: %s", entry.Refusal)
	}
	if entry.Kind == risk.KindPublishRules.String() { // its only item is the rule set
		return ""
	}
	var counts []string
	for _, c := range entry.Counts() {
		counts = append(counts, fmt.Sprintf("%d %s", c.Items, strings.ReplaceAll(c.Status, "_", " ")))
	}
	if len(counts) == 0 {
		return ""
	}
	return cli.Tr("{leaf}; accepted: %s", strings.Join(counts, ", "))
}

// reasonSuffix returns the author's comment in parentheses, or "".
func reasonSuffix(entry *audit.Line) string {
	reason := textform.OneLine(entry.Why)
	if entry.Sealed && reason == "" {
		reason = cli.Tr("sealed")
	} else if entry.Sealed {
		reason = cli.Tr("%s; sealed", reason)
	}
	if reason == "" {
		return ""
	}
	return " (" + reason + ")"
}
