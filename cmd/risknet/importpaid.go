package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// An import is unusually large if it has at least manySubjects subjects, and ten times as many as the largest earlier
// import of the list. The user then gets a note.
const manySubjects = 1_000

// minCompared is the smallest number of records for which a list is compared with payments. A
// shorter list cannot be unusual, because an unusual list has at least 20 subjects that were paid.
const minCompared = 20

// Before an import, the list is compared with the payments of the institution. If customers have
// paid many subjects of the list, the list may be wrong. paymentComparison is the result of this
// comparison.
type paymentComparison struct {
	*client.ImportForecast
	client    *client.Client
	confirmed bool // the user has confirmed that the list is right
	dryRun    bool
}

// comparePaidDryRun compares a list like comparePaid, for a dry run without --sync. It does nothing
// without a profile, because a dry run needs none.
func (o *importOptions) comparePaidDryRun(cmd *cobra.Command, path string, im *client.Importer, lines *client.RowReader, in io.Reader) (*paymentComparison, error) {
	if profile, _ := cmd.Flags().GetString("profile"); profile == "" || len(lines.Ahead()) < minCompared {
		return nil, nil
	}
	importer := *im
	importer.Source, importer.Own = o.sourceOf(path), nil // with Own, PrepareImport would change the node
	c, err := dial(cmd)
	if err == nil {
		defer c.Close()
		reporter, _ := risk.ParseID(c.Profile().Reporter) // a profile that cannot report has no reporting id
		err = c.PrepareImport(cmd.Context(), &importer, reporter)
	}
	if err != nil {
		note(cmd, "the list was not compared with payments: %v", err)
		return nil, cmd.Context().Err()
	}
	comparison, err := o.comparePaid(cmd, c, &importer, lines, in)
	im.AskCodeTable = importer.AskCodeTable // keep the answer, so that the user is asked only once
	return comparison, err
}

// comparePaid compares a list with the institution's own payments before anything is sent. At a terminal it asks
// whether an unusual list is right. If the list cannot be compared, it prints the reason and returns nil.
func (o *importOptions) comparePaid(cmd *cobra.Command, c *client.Client, im *client.Importer, lines *client.RowReader, in io.Reader) (*paymentComparison, error) {
	if len(lines.Ahead()) < minCompared {
		return nil, nil
	}
	file, ok := in.(io.ReadSeeker)
	if !ok {
		note(cmd, "the list was not compared with payments, because it came from a pipe and is too long to be read twice")
		return nil, nil
	}
	position, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return nil, err
	}
	forecast, err := c.ForecastImport(cmd.Context(), im, func() (*client.RowReader, error) {
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return nil, err
		}
		template := im.Template
		return o.table.openQuietly(file, func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
			return template.OpenRows(in, time.Time{}, options)
		})
	})
	if _, seekErr := file.Seek(position, io.SeekStart); seekErr != nil {
		return nil, seekErr
	}
	if err != nil {
		note(cmd, "the list was not compared with payments: %v", err)
		return nil, cmd.Context().Err()
	}
	p := &paymentComparison{ImportForecast: forecast, client: c, confirmed: o.paidToo, dryRun: o.dryRun}
	return p, p.confirmUnusual(cmd)
}

// sentence returns a sentence with the number of subjects of the list that were paid.
func (p *paymentComparison) sentence() explain.Text {
	return explain.PaidSubjects(p.PaidSubjects, p.Subjects, p.Kind, p.Since, wallclock.Now())
}

// confirmUnusual prints the result of the comparison. If the list is unusual, it asks the user at a
// terminal whether the list is right. Without a terminal, it returns an error if the institution
// has set that programs must stop before an unusual import.
func (p *paymentComparison) confirmUnusual(cmd *cobra.Command) error {
	if len(p.UnreachableNodes) > 0 {
		note(cmd, "the list was not compared with the payments of %s, which did not answer", strings.Join(p.UnreachableNodes, ", "))
	}
	if len(p.NodesWithoutJournal) > 0 {
		note(cmd, "the list was not compared with the payments of %s, where no journal is kept", strings.Join(p.NodesWithoutJournal, ", "))
	}
	switch {
	case !p.IsUnusual || p.confirmed:
		if p.PaidSubjects > 0 {
			note(cmd, "%s", p.sentence())
		}
		if p.LargestImport > 0 && p.Subjects >= manySubjects && p.Subjects >= 10*p.LargestImport {
			note(cmd, "the list names %s; its earlier imports named %s at most", countText(int(p.Subjects), "subject"), formatCount(p.LargestImport))
		}
		return nil
	case p.dryRun: // nothing is sent, so nobody has to confirm it
	case isTerminal(os.Stdin) && isTerminal(os.Stderr):
		p.confirmed = true
		return confirm(cmd, false, "%s, which is unusual for this list. Report them all the same?", p.sentence())
	case p.StopsPrograms:
		return fmt.Errorf("import: %s, which is unusual for this list, so nothing was sent; if the list is right, add --paid-too", p.sentence())
	}
	note(cmd, "%s, which is unusual for this list", p.sentence())
	return nil
}

// recordTimeout is the longest time that an interrupted command may take to record its import.
const recordTimeout = 5 * time.Second

// record tells the nodes about the import, so that later imports of the same list can be compared
// with it. If the list was unusual and nobody has confirmed it, the inbox gets an entry, even if
// the import was interrupted.
func (p *paymentComparison) record(cmd *cobra.Command, r client.ImportResult) *paidJSON {
	if p == nil {
		return nil
	}
	out := &paidJSON{Subjects: p.Subjects, Paid: p.PaidSubjects, Since: timeText(p.Since.UnixMilli()), Unusual: p.IsUnusual}
	if r.Size == 0 {
		return out
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(cmd.Context()), recordTimeout)
	defer cancel()
	var err error
	if out.Entry, err = p.client.RecordImport(ctx, p.ImportForecast, r.From, r.Size, p.confirmed); err != nil {
		note(cmd, "your nodes did not record this import, so later imports of the list are not compared with it: %v", err)
	}
	return out
}

// paidJSON has the result of the comparison: how many subjects the list has, and how many of them
// were paid.
type paidJSON struct {
	Subjects uint64 `json:"subjects"` // of the list
	Paid     uint64 `json:"paid"`
	Since    string `json:"since"`
	Unusual  bool   `json:"unusual"`         // more were paid than is usual for this list
	Entry    string `json:"entry,omitempty"` // id of the inbox entry
}
