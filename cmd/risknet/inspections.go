package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/wallclock"
)

type inspectionsJSON struct {
	Read        int    `json:"read"`
	Listed      int    `json:"listed"`
	Changed     int    `json:"changed"`
	Unchanged   int    `json:"unchanged"` // includes passed inspections of unlisted merchants
	Ended       int    `json:"ended"`
	Rejected    int    `json:"rejected"`
	RejectsFile string `json:"rejects_file"`
	Size        uint64 `json:"size"` // ledger size after the import
	shared.ImportUndoJSON
}

// addInspections sends merchant inspection results to the network, for `risknet attest add`.
func addInspections(cmd *cobra.Command, o *attestOptions) error {
	rejects := &shared.RejectsFile{Path: o.rejects}
	if o.file != "" && o.rejects == "" {
		rejects.Path = defaultRejectsPath(o.file)
	}
	if err := verifyRejectsPath(cmd, []string{o.file}, rejects.Path); err != nil {
		return err
	}
	template := client.NewInspectionReport(wallclock.Now(), o.note)
	rows, err := o.openInspectionRows(cmd, &template)
	if err != nil {
		return err
	}
	var flagErr error // set if an inspection specified with flags is rejected
	importer := &client.Importer{Template: template, Strict: o.strict, Reject: func(result client.Reject) error {
		if o.file != "" {
			return rejects.Add(result)
		}
		flagErr = shared.RejectedRecordError(result)
		return nil
	}}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		importer.To = signer
		if err := c.PrepareInspections(cmd.Context(), importer, signer.Reporter); err != nil {
			return err
		}
		result, err := importer.Run(cmd.Context(), rows)
		cli.NoteSkippedRows(cmd, rows)
		cli.NoteZone(cmd, c, rows.AssumedZone())
		if o.file != "" {
			cli.NoteUndated(cmd, result.Undated, "time (巡检日期)")
		}
		if err := errors.Join(err, rejects.Close(), flagErr); err != nil {
			noteUndoCommand(cmd, result)
			return err
		}
		if result.Unlisted != nil { // some rows have unknown institution codes
			for _, line := range result.Unlisted.LineTexts(importer.Keys) {
				cli.Note(cmd, "%s", line)
			}
		}
		// A passed inspection counts in result.Ended. If it ended a listing, it also counts in result.Lifted.
		out := inspectionsJSON{Read: result.Read, Listed: result.Accepted, Changed: result.Revised + result.Extended, Unchanged: result.Unchanged + result.Ended - result.Lifted, Ended: result.Lifted,
			Rejected: result.Rejected, RejectsFile: rejects.Name(), Size: result.Size, ImportUndoJSON: shared.NewImportUndoJSON(result)}
		noteEarlierRuns(cmd, c, signer.Reporter, result)
		if err := cli.Emit(cmd, out, func(w io.Writer) {
			printInspections(w, &out, rejects)
			shared.PrintUndoCommand(w, result)
		}); err != nil {
			return err
		}
		return allRejectedError(result, rejects)
	})
}

func printInspections(w io.Writer, result *inspectionsJSON, rejects *shared.RejectsFile) {
	cli.Printf(w, "%s read: %s on the watch list now, %s changed, %s unchanged, %s ended, %s rejected\n",
		cli.FormatCount(result.Read), cli.FormatCount(result.Listed), cli.FormatCount(result.Changed), cli.FormatCount(result.Unchanged), cli.FormatCount(result.Ended), cli.FormatCount(result.Rejected))
	rejects.Print(w)
}

// openInspectionRows opens the file of inspections. If there is no file, it returns a single row
// built from the flags.
func (o *attestOptions) openInspectionRows(cmd *cobra.Command, template *client.Report) (*client.RowReader, error) {
	if o.file == "" {
		rows, err := o.inspectionFromFlags()
		if err == nil {
			template.SetZone(rows.Zone())
		}
		return rows, err
	}
	file, _, _, err := cli.OpenInputUpTo(cmd, o.file, cli.MaxBytesInMemory)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(file) // the rows are read twice
	if err != nil {
		return nil, err
	}
	rows, err := o.table.OpenQuietly(bytes.NewReader(text), openInspections)
	if err == nil {
		err = template.ScanLatestInspections(rows)
	}
	if err != nil {
		return nil, err
	}
	return o.table.Open(cmd, bytes.NewReader(text), openInspections)
}

func openInspections(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
	rows, err := client.OpenInspections(in, options)
	if err == nil {
		rows.Peek() // look ahead to detect the order of day and month
	}
	return rows, err
}

func (o *attestOptions) inspectionFromFlags() (*client.RowReader, error) {
	passed, err := parsePassedOrFailed("inspection", o.inspection)
	switch {
	case err != nil:
		return nil, err
	case len(o.subjects) != 1:
		return nil, cli.Usagef("subject: specify exactly one merchant, such as --subject merchant=0102/4711, or use --file")
	case !passed && o.nextInspection == "":
		return nil, cli.Usagef("next: a failed inspection requires the date of the next inspection, such as --next 2027-01-15")
	case passed && o.nextInspection != "":
		return nil, cli.Usagef("next: this flag works only with a failed inspection, because passing an inspection ends the listing; omit --next")
	}
	field, value, ok := strings.Cut(o.subjects[0], "=")
	if field = strings.TrimPrefix(field, "payee."); !ok || value == "" || field != "merchant" {
		return nil, cli.Usagef("subject: only merchants are inspected; use the form --subject merchant=0102/4711")
	}
	record, err := json.Marshal(client.Inspection{Merchant: value, Result: o.inspection, Next: o.nextInspection, Note: o.note})
	if err != nil {
		return nil, err
	}
	return o.table.OpenQuietly(bytes.NewReader(record), client.OpenInspections)
}
