package shared

import (
	"encoding/csv"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
)

// rejectsTitles holds the first three column titles of a rejects file. That file collects the lines
// that an import rejected, so that the user can correct and import them. If the input was a table,
// the first row has a fourth cell, which holds the input's header line.
var rejectsTitles = []string{"line", "reason", "input"}

// RejectsFile writes rejected lines. The file is created on the first rejection. It contains raw
// identifiers, so only its owner may read it.
type RejectsFile struct {
	Path         string
	Header       string // header line of the list, if it is a table
	file         *os.File
	out          *csv.Writer
	firstRejects []client.Reject // the first rejected lines, which are also printed
}

const maxShownRejects = 3

func (r *RejectsFile) Add(reject client.Reject) (err error) {
	if r.file == nil {
		if r.file, err = os.OpenFile(r.Path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600); err != nil {
			return problem.Errorf("rejects: %w; use --rejects to specify a writable file", err)
		}
		r.out = csv.NewWriter(r.file)
		if err := r.writeRow(rejectsTitles, r.Header); err != nil {
			return err
		}
	}
	if len(r.firstRejects) < maxShownRejects {
		r.firstRejects = append(r.firstRejects, reject)
	}
	return r.writeRow([]string{strconv.Itoa(reject.Line), listfile.Cell(reject.Reason), listfile.Cell(reject.Input)}, "")
}

func (r *RejectsFile) writeRow(cells []string, fourthCell string) error {
	if r.Header != "" {
		cells = append(slices.Clip(cells), listfile.Cell(fourthCell))
	}
	return r.out.Write(cells)
}

func (r *RejectsFile) Name() string {
	if r.file == nil {
		return ""
	}
	return r.Path
}

// Print prints the first rejected lines and the name of the file. It prints nothing if no line was
// rejected.
func (r *RejectsFile) Print(w io.Writer) {
	if r.Name() == "" {
		return
	}
	for _, reject := range r.firstRejects {
		cli.Printf(w, "  line %d: %s\n", reject.Line, cli.InLocale(reject.Reason, reject.InChinese))
	}
	cli.Printf(w, "rejected lines and reasons: %s\n", r.Name())
}

func (r *RejectsFile) Close() error {
	if r.file == nil {
		return nil
	}
	r.out.Flush()
	return errors.Join(r.out.Error(), r.file.Close())
}
