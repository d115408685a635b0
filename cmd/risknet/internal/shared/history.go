package shared

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/backtest/history"
)

// HistoryFlags are the flags of a command that reads past payments with their labels.
type HistoryFlags struct {
	table             *cli.TableFlags
	delay             *cli.DurationValue
	Outcomes          PathsValue
	currency, amounts string
	memory            uint64                        // see historyMemory
	dateOrders        map[string]listfile.DateOrder // by the path of each scanned file
}

// PathsValue is a flag that may be repeated. Unlike pflag's arrays, it has the type string, with which
// --outcomes was released.
type PathsValue []string

func (v *PathsValue) String() string { return strings.Join(*v, ", ") }

// Set implements [pflag.Value]. An empty path means no file.
func (v *PathsValue) Set(path string) error {
	if path != "" && !slices.Contains(*v, path) {
		*v = append(*v, path)
	}
	return nil
}

// Type implements [pflag.Value].
func (*PathsValue) Type() string { return "string" }

// AddHistoryFlags adds them to a command.
func AddHistoryFlags(cmd *cobra.Command) *HistoryFlags {
	f := &HistoryFlags{table: cli.AddTableFlags(cmd, cli.TableFormatsHelp), dateOrders: map[string]listfile.DateOrder{}}
	f.delay = cli.PeriodFlag(cmd, "delay", 168*time.Hour, "time between a fraud and its report")
	flags := cmd.Flags()
	flags.Lookup("zone").Usage = "time `zone` to assume if a time in the file has no zone, such as Asia/Shanghai or +08:00 (default: UTC for a column that you map, otherwise this machine's zone)"
	flags.Var(&f.Outcomes, "outcomes", "take the labels from this `file`, by transaction_id; if it has no result column, every row counts as fraud; may be repeated")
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

// Read reads the tables of payments, and those of their outcomes.
func (f *HistoryFlags) Read(cmd *cobra.Command, paths []string) (*history.History, history.Remarks, error) {
	options, err := f.options()
	if err != nil {
		return nil, history.Remarks{}, problem.Usage.Wrap(err)
	}
	f.memory = historyMemory()
	options.Memory = f.memory
	reader := history.NewReader(options)
	if err := f.readTables(cmd, reader, paths); err != nil {
		return nil, history.Remarks{}, err
	}
	cli.NoteTableWarnings(cmd, reader.Warnings())
	return reader.Finish()
}

func (f *HistoryFlags) readTables(cmd *cobra.Command, reader *history.Reader, paths []string) error {
	outcomes := make([]*client.RowReader, len(f.Outcomes))
	for i, path := range f.Outcomes {
		file, _, _, err := cli.OpenInput(cmd, path)
		if err != nil {
			return err
		}
		defer file.Close()
		if outcomes[i], err = f.openPart(cmd, file, path, f.Outcomes, reader.OpenOutcomes); err != nil {
			return err
		}
	}
	for _, path := range paths {
		if err := f.readPayments(cmd, reader, path, paths); err != nil {
			return err
		}
	}
	for i, rows := range outcomes {
		if rows == nil {
			continue
		}
		if err := reader.ReadOutcomes(rows); err != nil {
			return inFile(f.Outcomes[i], err)
		}
		cli.NoteSkippedRows(cmd, rows)
	}
	return nil
}

// readPayments reads one part of an export, and shows the progress.
func (f *HistoryFlags) readPayments(cmd *cobra.Command, reader *history.Reader, path string, parts []string) error {
	file, size, _, err := cli.OpenInput(cmd, path)
	if err != nil {
		return err
	}
	defer file.Close()
	keepAllInMemory(f.memory)
	meter := cli.NewMeter(cmd, "records read", size)
	defer meter.Finish()
	rows, err := f.openPart(cmd, meter.CountBytes(file), path, parts, reader.OpenPayments)
	if rows == nil {
		return err
	}
	defer cli.NoteSkippedRows(cmd, rows)
	return inFile(path, reader.ReadPayments(path, rows, meter.Update))
}

// openPart opens one part of an export. It returns no reader for an empty part among several.
func (f *HistoryFlags) openPart(cmd *cobra.Command, in io.Reader, path string, parts []string, open cli.TableOpener) (*client.RowReader, error) {
	rows, err := f.table.Open(cmd, in, func(in io.Reader, o client.RowOptions) (*client.RowReader, error) {
		o.FindDateOrder = func() listfile.DateOrder { return f.findDateOrder(slices.Concat([]string{path}, parts), open) }
		return open(in, o)
	})
	if errors.Is(err, listfile.ErrEmpty) && len(parts) > 1 {
		cli.Note(cmd, "%s is empty", path)
		return nil, nil
	}
	return rows, inFile(path, err)
}

// findDateOrder reads files until a date shows the order of day and month. In a sorted export, that may take
// twelve days of rows. It skips pipes, which cannot be read twice, and leaves errors to the main pass.
func (f *HistoryFlags) findDateOrder(paths []string, open cli.TableOpener) listfile.DateOrder {
	for _, path := range paths {
		order, isScanned := f.dateOrders[path]
		if !isScanned {
			order = f.scanDateOrder(path, open)
			f.dateOrders[path] = order
		}
		if order != 0 {
			return order
		}
	}
	return 0
}

func (f *HistoryFlags) scanDateOrder(path string, open cli.TableOpener) listfile.DateOrder {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || path == "-" {
		return 0
	}
	file, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer file.Close()
	rows, err := f.table.OpenQuietly(file, open)
	if err != nil {
		return 0
	}
	return rows.ScanDateOrder()
}

func inFile(path string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", path, err)
}
