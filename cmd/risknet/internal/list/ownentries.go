package list

import (
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listname"
	"github.com/risknet/risknet/risk/mask"
)

// ownEntryJSON is an entry of a private list, or an exception, that covers an identifier.
type ownEntryJSON struct {
	Import    string `json:"import,omitempty"` // empty for an exception
	Source    string `json:"source,omitempty"`
	Comment   string `json:"comment,omitempty"`
	Advice    string `json:"advice"` // or list:NAME
	ExpiresAt string `json:"expires_at"`
	Matched   string `json:"matched"` // the identifier, or the IP range or domain that contains it

	description, removal string // for a person
}

func findOwnEntries(cmd *cobra.Command, c *client.Client, kind risk.Kind, values ...string) (out []ownEntryJSON, err error) {
	entries, err := usecase.FindOwnEntries(cmd.Context(), c, kind, values...)
	for _, entry := range entries {
		e := ownEntryJSON{ExpiresAt: cli.TimeText(entry.ExpiresAtMs), Matched: entry.Value}
		if s := entry.Matched.Scope; s.GetLength() > 0 || s.GetFamily() > 0 {
			e.Matched = matchedRange(kind, entry.Value, risk.Scope{Family: risk.Family(s.Family), Length: uint8(s.Length)}.String())
		}
		if until := cli.LocalTime(entry.ExpiresAtMs); entry.List != nil {
			e.describeList(entry.List, until)
		} else {
			e.describeException(entry.Exception, until)
		}
		out = append(out, e)
	}
	return out, err
}

func (e *ownEntryJSON) describeException(exception *apiv1.Override, until string) {
	e.Advice, e.Comment = exception.Advice, exception.Comment
	e.description = cli.Tr("%s has your exception %q: %s until %s", e.Matched, e.Comment, cli.AdviceText(e.Advice), until)
	e.removal = cli.Tr("to remove it: %s", "risknet override remove --kind "+exception.Kind+" "+problem.ShellQuote(e.Matched))
}

func (e *ownEntryJSON) describeList(list *apiv1.OwnList, until string) {
	e.Import, e.Source, e.Advice = list.Id, list.Source, list.Advice
	e.description = cli.Tr("%s is on your private list %q: %s until %s", e.Matched, listname.Parse(e.Source).Name, cli.AdviceText(e.Advice), until)
	if listname.IsSingle(e.Source) {
		e.description = cli.Tr("%s has a private entry: %s until %s", e.Matched, cli.AdviceText(e.Advice), until)
	}
	// Any other undo would remove further entries, or restore an earlier import.
	if list.Entries == 1 && len(list.Replaces) == 0 {
		e.removal = cli.Tr("to remove it: %s", "risknet list undo "+list.Id)
		return
	}
	e.removal = cli.Tr("to remove only this entry, delete it from the list's file, and import the whole list again: %s", syncCommand(list))
}

// syncCommand returns the command that replaces an import, and keeps its name, advice and last day.
func syncCommand(list *apiv1.OwnList) string {
	source := listname.Parse(list.Source)
	words := []string{"risknet list import"}
	if len(source.Kinds) == 1 {
		words = append(words, "--kind", source.Kinds[0])
	}
	words = append(words, "--only-here", list.Advice)
	name := source.Name
	if listname.InAdvice(list.Advice) != "" {
		_, name, _ = strings.Cut(name, "/")
	}
	if name != "" {
		words = append(words, "--source", problem.ShellQuote(name))
	}
	words = append(words, "--expires", time.UnixMilli(list.ExpiresAtMs-1).Format(time.DateOnly), "--sync")
	if list.Entries == 1 {
		words = append(words, "--yes") // or the empty file would be held back
	}
	return strings.Join(append(words, "FILE"), " ")
}

func (e *ownEntryJSON) print(w io.Writer) {
	cli.Printf(w, "%s\n  %s\n", textform.OneLine(e.description), textform.OneLine(e.removal))
}

// noteOwnEntries names the entries that still cover an identifier after a change, apart from the import that was
// added, if any, and the allow exceptions that it wins over.
func noteOwnEntries(cmd *cobra.Command, c *client.Client, kind risk.Kind, value string, added *apiv1.OwnList) {
	entries, _ := findOwnEntries(cmd, c, kind, value) // the command reports its own errors
	for _, e := range entries {
		hasYielded := e.Advice == risk.Allow.String() && usecase.IsBlock(added)
		if !hasYielded && (e.Import == "" || e.Import != added.GetId()) {
			e.print(cmd.ErrOrStderr())
		}
	}
}

// noteRemainingEntries names the entries that still cover the subjects of a notice of removal.
func noteRemainingEntries(cmd *cobra.Command, c *client.Client, removed map[risk.Kind][]string) {
	for _, kind := range slices.Sorted(maps.Keys(removed)) {
		entries, err := findOwnEntries(cmd, c, kind, removed[kind]...)
		if err != nil {
			cli.Note(cmd, "your private lists were not searched: %v", usecase.CauseText(err))
		}
		for _, e := range entries {
			if e.Advice != risk.Allow.String() {
				e.description = strings.Replace(e.description, e.Matched, mask.Text(e.Matched), 1) // a job's output is logged
				e.print(cmd.ErrOrStderr())
			}
		}
	}
}
