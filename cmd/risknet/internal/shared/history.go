package shared

import (
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/problem"
)

// HistoryFlags are the flags of a command that reads past payments with their labels.
type HistoryFlags struct {
	table             *cli.TableFlags
	delay             *cli.DurationValue
	Outcomes          string
	currency, amounts string
}

// AddHistoryFlags adds them to a command.
func AddHistoryFlags(cmd *cobra.Command) *HistoryFlags {
	f := &HistoryFlags{table: cli.AddTableFlags(cmd, cli.TableFormatsHelp)}
	f.delay = cli.PeriodFlag(cmd, "delay", 168*time.Hour, "time between a fraud and its report")
	flags := cmd.Flags()
	flags.Lookup("zone").Usage = "time `zone` to assume if a time in the file has no zone, such as Asia/Shanghai or +08:00 (default: UTC for a column that you map, otherwise this machine's zone)"
	flags.StringVar(&f.Outcomes, "outcomes", "", "take the labels from this `file`, by transaction_id; a row without a result is a fraud")
	flags.StringVar(&f.currency, "currency", "", "currency of the payments that have none, as a `code` such as CNY")
	flags.StringVar(&f.amounts, "amounts", "", "`unit` of the amounts: yuan for major units or fen for minor units, in any currency")
	return f
}

// Delay returns the time after which a fraud is known, unless the tables have that time.
func (f *HistoryFlags) Delay() time.Duration { return time.Duration(*f.delay) }

func (f *HistoryFlags) options() (o history.Options, err error) {
	if o.Amounts, err = client.ParseAmountUnit(f.amounts); err != nil || f.currency == "" {
		return o, err
	}
	o.Currency, err = client.CurrencyCode(f.currency)
	return o, err
}

// Read reads the tables of payments, and that of their outcomes.
func (f *HistoryFlags) Read(cmd *cobra.Command, paths []string) (*history.History, history.Remarks, error) {
	options, err := f.options()
	if err != nil {
		return nil, history.Remarks{}, problem.Usage.Wrap(err)
	}
	reader := history.NewReader(options)
	if err := f.readTables(cmd, reader, paths); err != nil {
		return nil, history.Remarks{}, err
	}
	return reader.Finish()
}

func (f *HistoryFlags) readTables(cmd *cobra.Command, reader *history.Reader, paths []string) error {
	readPayments := func() error {
		for _, path := range paths {
			read := func(rows *client.RowReader, progress func(int)) error {
				return inFile(path, reader.ReadPayments(path, rows, progress))
			}
			if err := f.withTable(cmd, path, reader.OpenPayments, read); err != nil {
				return err
			}
		}
		return nil
	}
	if f.Outcomes == "" {
		return readPayments()
	}
	file, _, _, err := cli.OpenInput(cmd, f.Outcomes)
	if err != nil {
		return err
	}
	defer file.Close()
	outcomes, err := f.table.Open(cmd, file, reader.OpenOutcomes)
	if err != nil {
		return inFile(f.Outcomes, err)
	}
	if err := readPayments(); err != nil {
		return err
	}
	defer cli.NoteSkippedRows(cmd, outcomes)
	return inFile(f.Outcomes, reader.ReadOutcomes(outcomes))
}

// withTable opens a table, and shows the progress of read.
func (f *HistoryFlags) withTable(
	cmd *cobra.Command, path string, open cli.TableOpener, read func(rows *client.RowReader, progress func(int)) error,
) error {
	file, size, _, err := cli.OpenInput(cmd, path)
	if err != nil {
		return err
	}
	defer file.Close()
	keepAllInMemory()
	meter := cli.NewMeter(cmd, "records read", size)
	defer meter.Finish()
	rows, err := f.table.Open(cmd, meter.CountBytes(file), open)
	if err != nil {
		return inFile(path, err)
	}
	defer cli.NoteSkippedRows(cmd, rows)
	return read(rows, meter.Update)
}

// keepAllInMemory replaces the limit of commands that stream their input. A small history collects its
// garbage rarely. A large one has no pointers, so it can afford to do that often.
func keepAllInMemory() {
	const gcPercent, softLimit = 300, 3 << 30
	if os.Getenv("GOMEMLIMIT") == "" && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
		debug.SetMemoryLimit(softLimit)
	}
}

func inFile(path string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", path, err)
}
