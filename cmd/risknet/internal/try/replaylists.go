package try

import (
	"errors"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// listFile is a value of --list.
type listFile struct {
	name, path string
	kind       risk.Kind
	values     []string
}

type listFiles []listFile

// readListFiles reads the files of --list. They must cover exactly the lists that your own rules read.
func readListFiles(cmd *cobra.Command, flags []string, ownRules []byte) (files listFiles, err error) {
	program, _ := rules.CompileOwn(ownRules) // nil without --own-rules
	needed := program.ListNames()
	for _, flag := range flags {
		file, err := parseListFlag(flag)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(needed, file.name) {
			return nil, cli.Usagef("list: no rule in --own-rules reads the list %.40q%s", file.name, problem.SuggestText(file.name, needed))
		}
		if file.values, err = readListValues(cmd, file.path); err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	for _, name := range needed {
		if !slices.ContainsFunc(files, func(f listFile) bool { return f.name == name }) {
			return nil, cli.Usagef("list: your rules read the list %[1]q; pass its file, as in --list %[1]s:merchant=FILE", name)
		}
	}
	return files, nil
}

func parseListFlag(flag string) (file listFile, err error) {
	list, path, _ := strings.Cut(flag, "=")
	name, field, _ := strings.Cut(list, ":")
	if name == "" || field == "" || path == "" {
		return file, cli.Usagef("list: requires a name, a kind and a file, as in vip:merchant=vip.txt")
	}
	kind, err := history.ListKind(field)
	return listFile{name: name, path: path, kind: kind}, err
}

func readListValues(cmd *cobra.Command, path string) (values []string, err error) {
	file, _, _, err := cli.OpenInput(cmd, path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	rows, err := listfile.NewRowReader(file, listfile.RowOptions{Format: listfile.FormatValues, Identity: "value", Fields: []string{"value"}})
	for err == nil {
		var row listfile.Row
		if row, err = rows.Next(); err == nil {
			values, err = append(values, row.Cells...), row.Err()
		}
	}
	if errors.Is(err, io.EOF) {
		return values, nil
	}
	return nil, problem.Errorf("list: cannot read %s (%w); pass a text file with one identifier per line", path, err)
}

func (files listFiles) paths() (paths []string) {
	for _, file := range files {
		paths = append(paths, file.path)
	}
	return paths
}

// entriesIn returns the entries of each list that occur in the payments, and says how many they are.
func (files listFiles) entriesIn(cmd *cobra.Command, h *history.History) map[string][]check.ExceptionChange {
	entries := map[string][]check.ExceptionChange{}
	for _, file := range files {
		entry := check.ExceptionChange{Tokens: h.FindTokens(file.kind, file.values)}
		entry.Kind, entry.Expires = file.kind, math.MaxInt64
		entries[file.name] = append(entries[file.name], entry)
		cli.Note(cmd, "list %s: %s has %s; found in the payments: %s",
			file.name, file.path, i18n.Count(len(file.values), "identifier"), i18n.Number(len(entry.Tokens)))
	}
	return entries
}
