package try

import (
	"encoding/csv"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/jobs/scorecard"
)

// answerFile gets its name only when it is complete. If it is nil, its methods do nothing.
type answerFile struct {
	path string
	file *os.File
	rows *csv.Writer
}

var (
	answerColumns = []string{"file", "line", "transaction_id", "time", "label", "advice", "stopped_by", "observed_by", "shadow"}
	labelWords    = map[scorecard.Label]string{scorecard.Fraud: "fraud", scorecard.Good: "good", scorecard.Neither: "neither"}
)

// createAnswerFile returns nil for an empty path.
func createAnswerFile(path string, inputs []string) (*answerFile, error) {
	if path == "" {
		return nil, nil
	}
	if err := refuseToReplace(path, inputs); err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return nil, answerFileError(err)
	}
	f := &answerFile{path: path, file: file, rows: csv.NewWriter(&cli.EscapingWriter{Out: file})}
	return f, f.rows.Write(answerColumns)
}

func refuseToReplace(path string, inputs []string) error {
	existing, err := os.Stat(path)
	if path == "-" || err == nil && !existing.Mode().IsRegular() {
		return cli.Usagef("answers: %s is not a file; specify a file, such as answers.csv", path)
	}
	for _, input := range inputs {
		if info, _ := os.Stat(input); err == nil && os.SameFile(existing, info) {
			return cli.Usagef("answers: %s is also an input file; choose another file name", path)
		}
	}
	return nil
}

func answerFileError(err error) error {
	return problem.Errorf("answers: %w; specify a writable file", err)
}

// writerFor returns the function for [simulation.Options].
func (f *answerFile) writerFor(h *history.History) func(*simulation.Answer) error {
	if f == nil {
		return nil
	}
	return func(a *simulation.Answer) error {
		p := a.Payment
		return f.rows.Write([]string{
			listfile.Cell(h.Files[p.File]), strconv.FormatUint(uint64(p.Line), 10), listfile.Cell(h.TransactionID(p)),
			time.UnixMilli(p.At).UTC().Format(time.RFC3339Nano), labelWords[p.Label], a.Advice.String(),
			rulesIn(a.Causes, scorecard.Stops), rulesIn(a.Causes, scorecard.Observes), rulesIn(a.Causes, scorecard.Shadow),
		})
	}
}

func rulesIn(causes []scorecard.Cause, mode scorecard.Mode) string {
	var ids []string
	for _, c := range causes {
		if c.Mode == mode {
			ids = append(ids, c.Rule)
		}
	}
	return strings.Join(ids, " ")
}

func (f *answerFile) finish(cmd *cobra.Command) error {
	if f == nil {
		return nil
	}
	f.rows.Flush()
	if err := errors.Join(f.rows.Error(), f.file.Close()); err != nil {
		return answerFileError(err)
	}
	if err := os.Rename(f.file.Name(), f.path); err != nil {
		return answerFileError(err)
	}
	cli.Note(cmd, "wrote the decisions to %s", f.path)
	return nil
}

// discard removes a file that was not finished.
func (f *answerFile) discard() {
	if f != nil {
		_ = f.file.Close()
		_ = os.Remove(f.file.Name())
	}
}
